#include "CCertificates.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <string.h>

#define TRY(call)                                                                                  \
  do {                                                                                             \
    int code = (call);                                                                             \
    if (code < 0)                                                                                  \
      return code;                                                                                 \
  } while (0)

typedef struct {
  gnutls_x509_crt_t certificate;
  gnutls_x509_privkey_t key;
} identity;

static int identity_init(identity *identity) {
  TRY(gnutls_x509_crt_init(&identity->certificate));
  return gnutls_x509_privkey_init(&identity->key);
}

static void identity_deinit(identity *identity) {
  if (identity->certificate != NULL)
    gnutls_x509_crt_deinit(identity->certificate);
  if (identity->key != NULL)
    gnutls_x509_privkey_deinit(identity->key);
}

static gnutls_datum_t datum(const char *text) {
  return (gnutls_datum_t){.data = (unsigned char *)text, .size = (unsigned)strlen(text)};
}

static int load(identity *issuer, const char *certificate, const char *key) {
  gnutls_datum_t certificate_text = datum(certificate), key_text = datum(key);
  TRY(identity_init(issuer));
  TRY(gnutls_x509_crt_import(issuer->certificate, &certificate_text, GNUTLS_X509_FMT_PEM));
  TRY(gnutls_x509_privkey_import2(issuer->key, &key_text, GNUTLS_X509_FMT_PEM, NULL, 0));
  // Signing with another CA's key would succeed, and yield a certificate that nobody accepts.
  uint8_t expected[64], actual[64];
  size_t expected_size = sizeof expected, actual_size = sizeof actual;
  TRY(gnutls_x509_crt_get_key_id(issuer->certificate, 0, expected, &expected_size));
  TRY(gnutls_x509_privkey_get_key_id(issuer->key, 0, actual, &actual_size));
  if (expected_size != actual_size || memcmp(expected, actual, actual_size) != 0)
    return GNUTLS_E_CERTIFICATE_KEY_MISMATCH;
  return 0;
}

static int describe(identity *subject, const char *name, int64_t begin, int64_t end) {
  gnutls_x509_crt_t certificate = subject->certificate;
  uint8_t serial[16], id[64];
  size_t id_size = sizeof id;
  TRY(gnutls_x509_privkey_generate(subject->key, GNUTLS_PK_ECDSA,
                                   GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0));
  TRY(gnutls_rnd(GNUTLS_RND_RANDOM, serial, sizeof serial));
  // RFC 5280, section 4.1.2.2: positive, and in DER without a leading zero byte.
  serial[0] = (serial[0] & 0x7f) | 0x40;
  TRY(gnutls_x509_crt_set_version(certificate, 3));
  TRY(gnutls_x509_crt_set_serial(certificate, serial, sizeof serial));
  TRY(gnutls_x509_crt_set_activation_time(certificate, (time_t)begin));
  TRY(gnutls_x509_crt_set_expiration_time(certificate, (time_t)end));
  TRY(gnutls_x509_crt_set_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, name,
                                    (unsigned)strlen(name)));
  TRY(gnutls_x509_crt_set_key(certificate, subject->key));
  // Strict verifiers, such as that of Python 3.13, require key identifiers.
  TRY(gnutls_x509_crt_get_key_id(certificate, 0, id, &id_size));
  return gnutls_x509_crt_set_subject_key_id(certificate, id, id_size);
}

static int add_host(gnutls_x509_crt_t certificate, const char *start, size_t length) {
  char host[CCERTIFICATES_HOST_BYTES];
  uint8_t address[16];
  if (length >= sizeof host)
    return GNUTLS_E_INVALID_REQUEST;
  memcpy(host, start, length);
  host[length] = 0;
  unsigned size = inet_pton(AF_INET, host, address) == 1    ? 4
                  : inet_pton(AF_INET6, host, address) == 1 ? 16
                                                            : 0;
  if (size > 0)
    return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_IPADDRESS, address, size,
                                                GNUTLS_FSAN_APPEND);
  return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_DNSNAME, host,
                                              (unsigned)length, GNUTLS_FSAN_APPEND);
}

static int sign_authority(identity *subject) {
  gnutls_x509_crt_t certificate = subject->certificate;
  TRY(gnutls_x509_crt_set_basic_constraints(certificate, 1, 0));
  TRY(gnutls_x509_crt_set_key_usage(certificate, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN));
  return gnutls_x509_crt_sign2(certificate, certificate, subject->key, GNUTLS_DIG_SHA256, 0);
}

static int sign_server(gnutls_x509_crt_t certificate, const char *hosts, identity *issuer) {
  uint8_t id[64];
  size_t id_size = sizeof id;
  while (*(hosts += strspn(hosts, " ")) != 0) {
    size_t length = strcspn(hosts, " ");
    TRY(add_host(certificate, hosts, length));
    hosts += length;
  }
  TRY(gnutls_x509_crt_set_basic_constraints(certificate, 0, -1));
  TRY(gnutls_x509_crt_set_key_usage(certificate, GNUTLS_KEY_DIGITAL_SIGNATURE));
  TRY(gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_SERVER, 0));
  TRY(gnutls_x509_crt_get_subject_key_id(issuer->certificate, id, &id_size, NULL));
  TRY(gnutls_x509_crt_set_authority_key_id(certificate, id, id_size));
  return gnutls_x509_crt_sign2(certificate, issuer->certificate, issuer->key, GNUTLS_DIG_SHA256, 0);
}

// GnuTLS terminates the PEM texts that it allocates.
static int export_pair(identity *subject, ccertificates_pair *pair) {
  gnutls_datum_t text;
  TRY(gnutls_x509_crt_export2(subject->certificate, GNUTLS_X509_FMT_PEM, &text));
  pair->certificate = (char *)text.data;
  TRY(gnutls_x509_privkey_export2_pkcs8(subject->key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN,
                                        &text));
  pair->private_key = (char *)text.data;
  return 0;
}

int ccertificates_issue(const char *common_name, const char *hosts, int64_t begin, int64_t end,
                        const char *issuer_certificate, const char *issuer_key,
                        ccertificates_pair *pair) {
  identity subject = {NULL, NULL}, issuer = {NULL, NULL};
  *pair = (ccertificates_pair){NULL, NULL};
  int result = identity_init(&subject);
  if (result >= 0 && issuer_certificate != NULL)
    result = load(&issuer, issuer_certificate, issuer_key);
  if (result >= 0)
    result = describe(&subject, common_name, begin, end);
  if (result >= 0)
    result = issuer_certificate == NULL ? sign_authority(&subject)
                                        : sign_server(subject.certificate, hosts, &issuer);
  if (result >= 0)
    result = export_pair(&subject, pair);
  identity_deinit(&subject);
  identity_deinit(&issuer);
  return result;
}

int ccertificates_validity(const char *pem, int64_t *begin, int64_t *end) {
  gnutls_x509_crt_t certificate;
  gnutls_datum_t text = datum(pem);
  TRY(gnutls_x509_crt_init(&certificate));
  int result = gnutls_x509_crt_import(certificate, &text, GNUTLS_X509_FMT_PEM);
  if (result >= 0) {
    *begin = gnutls_x509_crt_get_activation_time(certificate);
    *end = gnutls_x509_crt_get_expiration_time(certificate);
  }
  gnutls_x509_crt_deinit(certificate);
  return result;
}

static int read_host(gnutls_x509_crt_t certificate, unsigned index, char *host) {
  char name[CCERTIFICATES_HOST_BYTES] = {0};
  size_t size = sizeof name;
  int kind = gnutls_x509_crt_get_subject_alt_name(certificate, index, name, &size, NULL);
  if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
    return 0;
  TRY(kind);
  if (kind == GNUTLS_SAN_DNSNAME)
    memcpy(host, name, sizeof name);
  else if (kind == GNUTLS_SAN_IPADDRESS && (size == 4 || size == 16))
    inet_ntop(size == 4 ? AF_INET : AF_INET6, name, host, CCERTIFICATES_HOST_BYTES);
  else
    return GNUTLS_E_X509_UNKNOWN_SAN;
  return 1;
}

int ccertificates_host(const char *pem, unsigned index, char *host) {
  gnutls_x509_crt_t certificate;
  gnutls_datum_t text = datum(pem);
  TRY(gnutls_x509_crt_init(&certificate));
  int result = gnutls_x509_crt_import(certificate, &text, GNUTLS_X509_FMT_PEM);
  if (result >= 0)
    result = read_host(certificate, index, host);
  gnutls_x509_crt_deinit(certificate);
  return result;
}

void ccertificates_free(ccertificates_pair *pair) {
  if (pair->private_key != NULL)
    gnutls_memset(pair->private_key, 0, strlen(pair->private_key));
  gnutls_free(pair->private_key);
  gnutls_free(pair->certificate);
  *pair = (ccertificates_pair){NULL, NULL};
}

const char *ccertificates_error(int code) { return gnutls_strerror(code); }
