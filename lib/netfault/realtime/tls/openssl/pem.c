/* pem: see pem.h */
#include "lib/netfault/realtime/tls/openssl/pem.h"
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

/* Returns a common mistake that keeps OpenSSL from reading some of the text, or NULL. */
static const char *find_mistake(const struct buf *text)
{
	const char *start = text->at + (strncmp(text->at, BYTE_ORDER_MARK, 3) ? 0 : 3);

	if (contains(text, "-\0B\0E\0G\0I\0N", 11))
		return "it has text in UTF-16: convert that with 'iconv -f UTF-16 -t UTF-8'";
	if ((*text->at == DER_SEQUENCE && !strstr(text->at, BEGIN)) || strlen(text->at) != text->len)
		return "it has binary data, such as DER or PKCS #12: convert that to PEM, as with 'openssl x509 -inform DER'";
	if (strstr(start, "-----" BEGIN))
		return "a newline is missing between two blocks, before '-----BEGIN'";
	if (strstr(start, BEGIN "PKCS7"))
		return "it has a PKCS #7 bundle: convert that with 'openssl pkcs7 -print_certs'";
	for (const char *block = start; (block = strstr(block, BEGIN)); block++)
		if (block != start && block[-1] != '\n')
			return "'-----BEGIN' is not at the start of its line: a newline is missing, or a space or byte order mark precedes it";
	return NULL;
}

static void keep_block(struct pem *pem, X509_INFO *block)
{
	if ((block->x509 && !sk_X509_push(pem->certificates, block->x509)) || (block->crl && !sk_X509_CRL_push(pem->lists, block->crl)))
		die_of_memory(sizeof(void *));
	block->x509 = NULL;
	block->crl = NULL;
}

bool pem_parse(struct pem *pem, const struct tls_file *file, struct flaws *flaws, struct buf *why)
{
	BIO *in = open_text(file);
	bool is_encrypted = false;
	STACK_OF(X509_INFO) *blocks = PEM_X509_INFO_read_bio(in, NULL, refuse_passphrase, &is_encrypted);
	const char *mistake = find_mistake(&file->text);

	*pem = (struct pem){ sk_X509_new_null(), sk_X509_CRL_new_null() };
	for (int i = 0; i < sk_X509_INFO_num(blocks); i++)
		keep_block(pem, sk_X509_INFO_value(blocks, i));
	if (sk_X509_num(pem->certificates) > 0) {
		if (mistake)
			flaws_add(flaws, FLAW_WARNING, "a part of '%s' is ignored: %s", file->path, mistake);
	} else if (mistake) {
		buf_printf(why, "cannot read a certificate from '%s': %s", file->path, mistake);
	} else if (!blocks) {
		buf_printf(why, "cannot read a certificate from '%s': a block is damaged or truncated (%s)", file->path, tls_pop_reason());
	} else {
		buf_printf(why, "'%s' does not contain a certificate", file->path);
	}
	sk_X509_INFO_pop_free(blocks, X509_INFO_free);
	BIO_free(in);
	return sk_X509_num(pem->certificates) > 0;
}

void pem_release(struct pem *pem)
{
	sk_X509_pop_free(pem->certificates, X509_free);
	sk_X509_CRL_pop_free(pem->lists, X509_CRL_free);
	*pem = (struct pem){ 0 };
}

EVP_PKEY *pem_parse_key(const struct tls_file *file, const X509 *certificate, struct buf *why)
{
	BIO *in = open_text(file);
	bool is_encrypted = false;
	EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, refuse_passphrase, &is_encrypted);
	const char *mistake = key ? NULL : find_mistake(&file->text);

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
	return NULL;
}
