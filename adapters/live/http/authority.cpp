#include "authority.hpp"

#include <faultline/assert.hpp>

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <vector>

namespace faultline::http {
namespace {

using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using Extensions = std::vector<std::pair<int, std::string>>;

// With these arguments, OpenSSL fails only if it has no memory.
void require(bool has_succeeded) { FL_ASSERT(has_succeeded); }

Key new_key(KeyType type) {
  constexpr std::size_t rsa_bits = 2048;
  EVP_PKEY* key = nullptr;
  switch (type) {
    case KeyType::rsa: key = EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits); break;
    case KeyType::p256: key = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"); break;
    case KeyType::p384: key = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-384"); break;
    case KeyType::p521: key = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-521"); break;
    case KeyType::ed25519: key = EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"); break;
  }
  require(key != nullptr);
  return {key, &EVP_PKEY_free};
}

std::string written_by(const auto& write) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory(BIO_new(BIO_s_mem()), &BIO_free);
  require(memory && write(memory.get()) == 1);
  std::string text(BIO_ctrl_pending(memory.get()), '\0');
  require(BIO_read(memory.get(), text.data(), static_cast<int>(text.size())) > 0);
  return text;
}

std::string pem_of(const Key& key) {
  return written_by(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
}

std::string pem_of(const Certificate& certificate) {
  return written_by([&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
}

void add_to_subject(X509* certificate, int field, const std::string& text) {
  const std::vector<unsigned char> bytes(text.begin(), text.end());
  require(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), field, MBSTRING_UTF8, bytes.data(),
                                     static_cast<int>(bytes.size()), -1, 0) == 1);
}

// Without an issuer, it signs itself.
Certificate new_certificate(const Key& key, const std::string& common_name, const Extensions& extensions, X509* issuer,
                            const Key& signing_key) {
  constexpr int days_valid = 30 * 365;
  Certificate made(X509_new(), &X509_free);
  require(made != nullptr);
  X509* const own = made.get();
  if (issuer == nullptr) issuer = own;
  std::uint64_t serial = 0;
  require(RAND_bytes(static_cast<unsigned char*>(static_cast<void*>(&serial)), sizeof serial) == 1);
  add_to_subject(own, NID_organizationName, "faultline");
  if (!common_name.empty()) add_to_subject(own, NID_commonName, common_name);
  require(X509_set_version(own, X509_VERSION_3) == 1 && X509_set_pubkey(own, key.get()) == 1 &&
          ASN1_INTEGER_set_uint64(X509_get_serialNumber(own), serial | 1U) == 1 &&
          X509_set_issuer_name(own, X509_get_subject_name(issuer)) == 1 &&
          X509_time_adj_ex(X509_getm_notBefore(own), -days_valid, 0, nullptr) != nullptr &&
          X509_time_adj_ex(X509_getm_notAfter(own), days_valid, 0, nullptr) != nullptr);
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, own, nullptr, nullptr, 0);
  for (const auto& [id, text] : extensions) {
    const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension(
        X509V3_EXT_conf_nid(nullptr, &context, id, text.c_str()), &X509_EXTENSION_free);
    require(extension && X509_add_ext(own, extension.get(), -1) == 1);
  }
  require(X509_sign(own, signing_key.get(), EVP_sha256()) > 0);
  return made;
}

}  // namespace

struct Authority::Root {
  Key key = new_key(KeyType::p256);
  Certificate certificate = new_certificate(
      key, "faultline authority",
      {{NID_basic_constraints, "critical,CA:TRUE"}, {NID_key_usage, "critical,keyCertSign"}}, nullptr, key);
};

std::string new_private_key(KeyType type) { return pem_of(new_key(type)); }

Authority::Authority() : root_(std::make_shared<Root>()) {}

std::string Authority::certificate() const { return pem_of(root_->certificate); }

Authority::Identity Authority::issue(KeyType type, const std::string& common_name,
                                     const std::set<std::string>& addresses) const {
  Extensions extensions{{NID_ext_key_usage, "serverAuth,clientAuth"}};
  std::string names;
  for (const std::string& address : addresses) names += (names.empty() ? "IP:" : ",IP:") + address;
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, names);
  const Key key = new_key(type);
  return {pem_of(new_certificate(key, common_name, extensions, root_->certificate.get(), root_->key)), pem_of(key)};
}

}  // namespace faultline::http
