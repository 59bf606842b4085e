/* dates: converts the dates in certificates and revocation lists. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_DATES_H
#define NETFAULT_REALTIME_TLS_OPENSSL_DATES_H

#include <openssl/asn1.h>
#include <stdint.h>
#include <time.h>

struct date_text {
	char s[32];
};

/* Returns the Unix time, or 0 for an invalid date. */
static inline int64_t date_of(const ASN1_TIME *date)
{
	struct tm fields;

	return ASN1_TIME_to_tm(date, &fields) ? timegm(&fields) : 0;
}

static inline struct date_text date_text(int64_t date)
{
	struct date_text text = { "" };
	struct tm fields;

	if (gmtime_r(&(time_t){ (time_t)date }, &fields))
		strftime(text.s, sizeof(text.s), "%F %T UTC", &fields);
	return text;
}

#endif
