#include "tls.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/error.hpp>

#include <array>
#include <ctime>
#include <filesystem>
#include <memory>
#include <vector>

#include <faultline/text.hpp>

#include "history/base/read_bytes.hpp"

namespace faultline::http {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

Error unusable(std::string_view option, const std::string& file, std::string_view why, std::string remedy) {
  return Error::bad_input(fmt::format("--{} {}: {}", option, escape_controls(file), why), std::move(remedy));
}

// Whether it can be read and holds that kind of PEM block; keys have many kinds.
Result<void> holds(std::string_view option, const std::string& file, std::string_view kind) {
  const auto text = read_bytes(file);
  if (!text)
    return unusable(option, file, text.error().message(),
                    "name a readable file; a cluster's certificates often belong to root");
  if (text->contains(fmt::format("{}-----", kind))) return {};
  return unusable(option, file, fmt::format("there is no {} in it", kind == "CERTIFICATE" ? "certificate" : "key"),
                  "it must be a PEM file, which begins with -----BEGIN");
}

// "node1, 10.0.0.1": who a certificate is for.
std::string names_of(X509* certificate) {
  using Names = std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)>;
  const Names names(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
                    &GENERAL_NAMES_free);
  std::vector<std::string> texts;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    const ASN1_STRING* text = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
    const unsigned char* bytes = ASN1_STRING_get0_data(text);
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(text));
    if (name->type == GEN_DNS) {
      texts.push_back(escape_controls(std::string(bytes, bytes + size)));
    } else if (size == 4) {
      texts.push_back(asio::ip::address_v4({bytes[0], bytes[1], bytes[2], bytes[3]}).to_string());
    } else if (size == 16) {
      asio::ip::address_v6::bytes_type v6{};
      std::copy(bytes, bytes + size, v6.begin());
      texts.push_back(asio::ip::address_v6(v6).to_string());
    }
  }
  return texts.empty() ? "no host" : clip(fmt::format("{}", fmt::join(texts, ", ")), 300);
}

std::string day_of(const ASN1_TIME* time) {
  std::tm day{};
  std::array<char, 32> text{};
  if (ASN1_TIME_to_tm(time, &day) != 1) return "an unknown day";
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M UTC", &day)};
}

// Of a chain that was refused at this certificate.
Error distrust(int why, X509* certificate, const std::string& host) {
  switch (why) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return Error::environment(
          fmt::format("its certificate is for {}, not for {}", names_of(certificate), host),
          "name the node in --endpoints as its certificate does, or give it a certificate for this name");
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return Error::environment(
          fmt::format("its certificate has expired, on {}", day_of(X509_get0_notAfter(certificate))),
          "renew it (kubeadm certs renew all), or set the clock of this machine");
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return Error::environment(
          fmt::format("its certificate is not valid before {}", day_of(X509_get0_notBefore(certificate))),
          "set the clock of this machine");
    default:
      return Error::environment(
          fmt::format("its certificate is not trusted ({})", X509_verify_cert_error_string(why)),
          "pass its CA certificate with --cacert; kubeadm keeps it in /etc/kubernetes/pki/etcd/ca.crt");
  }
}

bool means_plain_text(int reason) {
  return reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST || reason == SSL_R_PACKET_LENGTH_TOO_LONG;
}

// Of what a server says before it hangs up.
Error refusal(int reason, bool shows_certificate) {
  if (means_plain_text(reason))
    return Error::environment("the server does not use TLS", "write http:// in --endpoints");
  switch (reason) {
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      if (!shows_certificate)
        return Error::environment("it requires a client certificate", "give one with --cert and --key");
      return Error::environment("it does not accept the certificate of --cert",
                                "use a client certificate that the cluster's CA has signed");
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return Error::environment("it says that the certificate of --cert has expired",
                                "renew it (kubeadm certs renew all), or set the clock of this machine");
    default: return {};
  }
}

Result<Tls::Context> load_context(const Certificates& files) {
  if (files.cert.empty() != files.key.empty()) {
    return Error::bad_input(files.key.empty() ? "--cert requires --key" : "--key requires --cert",
                            "name both files, e.g. --cert healthcheck-client.crt --key healthcheck-client.key");
  }
  asio::ssl::context context(asio::ssl::context::tls_client);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
  // Else it would ask for the passphrase of a key at the terminal.
  error_code error;
  context.set_password_callback([](std::size_t, asio::ssl::context::password_purpose) { return std::string(); }, error);
  if (files.cacert.empty()) {
    context.set_default_verify_paths(error);
  } else {
    if (auto found = holds("cacert", files.cacert, "CERTIFICATE"); !found) return found.error();
    context.load_verify_file(files.cacert, error);
    if (error) return unusable("cacert", files.cacert, error.message(), "it must hold certificates in PEM");
  }
  if (!files.cert.empty()) {
    if (auto found = holds("cert", files.cert, "CERTIFICATE"); !found) return found.error();
    if (auto found = holds("key", files.key, "PRIVATE KEY"); !found) return found.error();
    context.use_certificate_chain_file(files.cert, error);
    if (error) return unusable("cert", files.cert, error.message(), "it must hold a certificate in PEM");
    context.use_private_key_file(files.key, asio::ssl::context::pem, error);
    if (error && ERR_GET_REASON(static_cast<unsigned long>(error.value())) == X509_R_KEY_VALUES_MISMATCH)
      return unusable("key", files.key, fmt::format("it is not the key of {}", files.cert),
                      "name the key that belongs to the certificate");
    if (error)
      return unusable("key", files.key, error.message(),
                      "it must be a private key in PEM without a passphrase (openssl pkey -in KEY -out PLAIN)");
  }
  return std::make_shared<asio::ssl::context>(std::move(context));
}

}  // namespace

Result<Tls::Context> Tls::context() const {
  std::string text;
  for (const std::string& file : {files_.cacert, files_.cert, files_.key}) {
    if (std::error_code ignored; std::filesystem::is_regular_file(file, ignored)) text += read_bytes(file).value_or("");
  }
  const std::scoped_lock lock(mutex_);
  if (context_ && text == loaded_text_) return context_;
  auto loaded = load_context(files_);
  if (!loaded && context_) return context_;
  if (!loaded) return loaded;
  loaded_text_ = std::move(text);
  context_ = loaded.value();
  return loaded;
}

Result<std::shared_ptr<const Tls>> make_tls(const Certificates& files) {
  auto tls = std::make_shared<const Tls>(files);
  if (const auto loaded = tls->context(); !loaded) return loaded.error();
  return tls;
}

TlsStream::TlsStream(boost::beast::tcp_stream& socket, const Tls& tls, const std::string& host, bool announces_http2)
    : context_(tls.context().value()),
      stream_(socket, *context_),
      host_(host),
      shows_certificate_(tls.shows_certificate()) {
  SSL* const ssl = stream_.native_handle();
  constexpr unsigned char http2[] = {2, 'h', '2'};
  if (announces_http2) SSL_set_alpn_protos(ssl, http2, sizeof http2);
  error_code no_address;
  (void)asio::ip::make_address(host, no_address);
  if (no_address) {
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host_.data());
    SSL_set1_host(ssl, host.c_str());
  } else {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str());
  }
  error_code ignored;  // there is no way for these to fail
  stream_.set_verify_mode(asio::ssl::verify_peer, ignored);
  stream_.set_verify_callback(
      [this](bool is_trusted, asio::ssl::verify_context& chain) {
        if (!is_trusted && distrust_.message.empty()) {
          X509_STORE_CTX* const at = chain.native_handle();
          distrust_ = distrust(X509_STORE_CTX_get_error(at), X509_STORE_CTX_get_current_cert(at), host_);
        }
        return is_trusted;
      },
      ignored);
}

bool TlsStream::holds_bytes() {
  SSL* const ssl = stream_.native_handle();
  return SSL_pending(ssl) > 0 || BIO_ctrl_pending(SSL_get_rbio(ssl)) > 0;
}

Error TlsStream::explain(const error_code& error) const {
  if (!distrust_.message.empty()) return distrust_;
  if (error.category() != asio::error::get_ssl_category()) return {};
  return refusal(ERR_GET_REASON(static_cast<unsigned long>(error.value())), shows_certificate_);
}

bool TlsStream::is_about_certificates(const error_code& error) const {
  return !distrust_.message.empty() || !means_plain_text(ERR_GET_REASON(static_cast<unsigned long>(error.value())));
}

}  // namespace faultline::http
