// Issues and reads X.509 certificates with GnuTLS.
#ifndef CCERTIFICATES_H
#define CCERTIFICATES_H

#include <stdint.h>

// A certificate and its private key, as NUL-terminated PEM texts.
typedef struct {
  char *certificate;
  char *private_key;
} ccertificates_pair;

// Generates a P-256 key and a certificate for it, valid from `begin` to `end` (Unix seconds).
//
// With `issuer_certificate` NULL the result is a self-signed CA. Otherwise it is a server
// certificate for `hosts`: DNS names and IP addresses, separated by spaces. Returns a GnuTLS error
// code below zero on failure. `ccertificates_free` releases `pair` in either case.
int ccertificates_issue(const char *common_name, const char *hosts, int64_t begin, int64_t end,
                        const char *issuer_certificate, const char *issuer_key,
                        ccertificates_pair *pair);

// Reads the validity period (Unix seconds) of the first certificate in a PEM text. Returns a GnuTLS
// error code below zero on failure.
int ccertificates_validity(const char *pem, int64_t *begin, int64_t *end);

// The size of a host name or an address as text, with its NUL.
#define CCERTIFICATES_HOST_BYTES 256

// Writes an alternative name of the first certificate in a PEM text to `host`, which has
// CCERTIFICATES_HOST_BYTES. Returns 1, 0 if `index` is past the last name, or a GnuTLS error code
// below zero, also for a name that is neither a DNS name nor an IP address.
int ccertificates_host(const char *pem, unsigned index, char *host);

// Wipes and releases the texts.
void ccertificates_free(ccertificates_pair *pair);

// Describes an error code.
const char *ccertificates_error(int code);

#endif
