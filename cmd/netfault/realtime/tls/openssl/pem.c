/* pem: see pem.h */
#include "cmd/netfault/realtime/tls/openssl/pem.h"
#include "lib/base/err.h"

#include <openssl/err.h>
#include <openssl/pem.h>

enum { DER_SEQUENCE = 0x30 };

#define BEGIN "-----BEGIN "
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

const char *tls_pop_reason(void)
{
	const unsigned long error = ERR_peek_error();
	const char *reason = ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

	ERR_clear_error();
	return reason ? reason : "unknown error";
}

/* The default would prompt at the terminal. */
static int refuse_passphrase(char *passphrase, int room, int encrypts, void *was_asked)
{
	(void)passphrase;
	(void)room;
	(void)encrypts;
	*(bool *)was_asked = true;
	return -1;
}

static BIO *open_text(const struct tls_file *file)
{
	BIO *in = BIO_new_mem_buf(file->text.at, (int)file->text.len);

	if (!in)
		die_of_memory(sizeof(BUF_MEM));
	ERR_clear_error();
	return in;
}

static bool contains(const struct buf *text, const char *bytes, size_t len)
{
	return memmem(text->at, text->len, bytes, len);
}

/* OpenSSL ignores a block whose first line is incomplete. */
static bool ends_within_first_line(const char *text)
{
	const char *newline = strrchr(text, '\n'), *last = newline ? newline + 1 : text;

	return *last && !strncmp(last, BEGIN, strnlen(last, strlen(BEGIN)));
}

/* Returns a common mistake that keeps OpenSSL from reading some of the text, or nullptr. */
static const char *find_mistake(const struct buf *text)
{
	const char *start = text->at + (strncmp(text->at, BYTE_ORDER_MARK, 3) ? 0 : 3);

	if (contains(text, "-\0B\0E\0G\0I\0N", 11))
		return "it has text in UTF-16: convert that with 'iconv -f UTF-16 -t UTF-8'";
	if ((*text->at == DER_SEQUENCE && !strstr(text->at, BEGIN)) || strlen(text->at) != text->len)
		return "it has binary data, such as DER or PKCS #12: convert that to PEM, as with openssl's option '-inform DER'";
	if (strstr(start, "-----" BEGIN))
		return "a newline is missing between two blocks, before '-----BEGIN'";
	if (strchr(start, '\r') && !strchr(start, '\n'))
		return "its lines end in a carriage return without a newline";
	if (ends_within_first_line(start))
		return "its last block is truncated";
	if (strstr(start, BEGIN "PKCS7"))
		return "it has a PKCS #7 bundle: convert that with 'openssl pkcs7 -print_certs'";
	for (const char *block = start; (block = strstr(block, BEGIN)); block++)
		if (block != start && block[-1] != '\n')
			return "'-----BEGIN' is not at the start of its line: a newline is missing, or a space or byte order mark precedes it";
	return nullptr;
}

/* Call after a block could not be read.  True if that was because none is left. */
static bool is_at_end(void)
{
	return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

static void explain_failure(const struct tls_file *file, const char *what, struct buf *why)
{
	const char *mistake = find_mistake(&file->text);

	if (mistake)
		buf_printf(why, "cannot read a %s from '%s': %s", what, file->path, mistake);
	else if (is_at_end())
		buf_printf(why, "'%s' does not contain a %s", file->path, what);
	else
		buf_printf(why, "cannot read a %s from '%s': a block is damaged or truncated (%s)", what, file->path, tls_pop_reason());
}

STACK_OF(X509) *pem_parse_certificates(const struct tls_file *file, struct flaws *flaws, struct buf *why)
{
	STACK_OF(X509) *all = sk_X509_new_null();
	const char *mistake = find_mistake(&file->text);
	BIO *in = open_text(file);

	for (X509 *next; (next = PEM_read_bio_X509_AUX(in, nullptr, refuse_passphrase, &(bool){ false }));)
		if (!sk_X509_push(all, next))
			die_of_memory(sizeof(void *));
	BIO_free(in);
	if (!is_at_end() || sk_X509_num(all) <= 0) {
		explain_failure(file, "certificate", why);
		sk_X509_pop_free(all, X509_free);
		return nullptr;
	}
	if (mistake)
		flaws_add(flaws, FLAW_UNUSABLE_PART, "a part of '%s' is ignored: %s", file->path, mistake);
	return all;
}

bool pem_parse_lists(const struct tls_file *file, void (*use)(X509_CRL *, void *context), void *context, struct buf *why)
{
	BIO *in = open_text(file);

	for (X509_CRL *list; (list = PEM_read_bio_X509_CRL(in, nullptr, refuse_passphrase, &(bool){ false }));) {
		use(list, context);
		X509_CRL_free(list);
		ERR_clear_error();
	}
	BIO_free(in);
	if (is_at_end())
		return true;
	explain_failure(file, "revocation list", why);
	return false;
}

EVP_PKEY *pem_parse_key(const struct tls_file *file, const X509 *certificate, struct buf *why)
{
	BIO *in = open_text(file);
	bool is_encrypted = false;
	EVP_PKEY *key = PEM_read_bio_PrivateKey(in, nullptr, refuse_passphrase, &is_encrypted);
	const char *mistake = key ? nullptr : find_mistake(&file->text);

	BIO_free(in);
	if (key && X509_check_private_key(certificate, key))
		return key;
	if (is_encrypted)
		mistake = "the key is encrypted: remove its passphrase with 'openssl pkey'";
	if (mistake)
		buf_printf(why, "cannot read the private key from '%s': %s", file->path, mistake);
	else
		buf_printf(why, "'%s' does not contain the private key of its certificate", file->path);
	EVP_PKEY_free(key);
	return nullptr;
}
