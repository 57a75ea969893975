#include "certificates.hpp"

#include <fstream>

namespace faultline::etcd {
namespace {

namespace fs = std::filesystem;
using http::KeyType;

// With HMAC, the text of any key will do as the secret.
KeyType key_type_of_tokens(const std::string& method) {
  if (method.starts_with("RS") || method.starts_with("PS")) return KeyType::rsa;
  if (method == "ES384") return KeyType::p384;
  if (method == "ES512") return KeyType::p521;
  return method == "EdDSA" ? KeyType::ed25519 : KeyType::p256;
}

// If that fails, etcd says which file it lacks.
void write(const fs::path& directory, const std::string& name, const http::Authority::Identity& identity) {
  std::ofstream(directory / (name + ".crt")) << identity.certificate;
  std::ofstream(directory / (name + ".key")) << identity.key;
}

}  // namespace

// RSA keys take long to make, so they are used only if the cipher suites need them.
KeyType RunCertificates::key_type() const {
  const std::string suites = settings_.text_of("cipher-suites");
  return suites.contains("_RSA_") && !suites.contains("_ECDSA_") ? KeyType::rsa : KeyType::p256;
}

void RunCertificates::write_shared_files() {
  std::error_code ignored;
  fs::create_directory(directory_, ignored);
  fs::permissions(directory_, fs::perms::owner_all, ignored);
  const http::Authority& authority = authority_.emplace();
  std::ofstream(directory_ / "ca.crt") << authority.certificate();
  if (!settings_.token_signature.empty())
    std::ofstream(directory_ / "tokens.key") << http::new_private_key(key_type_of_tokens(settings_.token_signature));
  if (!settings_.has_client_tls) return;
  // With authentication, the JSON gateway refuses a client's certificate that has a common name.
  write(directory_, "client", authority.issue(key_type(), "", {}));
  client_tls_ =
      http::make_tls({directory_ / "ca.crt", directory_ / "client.crt", directory_ / "client.key"}).value_or(nullptr);
}

Settings RunCertificates::prepare(const live::NodePlace& member, std::span<const live::NodePlace> all) {
  if (!settings_.has_client_tls && !settings_.has_peer_tls && settings_.token_signature.empty()) return {};
  const std::scoped_lock lock(mutex_);
  directory_ = member.data_directory.parent_path() / ".certificates";
  if (!authority_) write_shared_files();
  // A peer checks the address that a connection comes from, which may be that of the fault proxy.
  std::set<std::string> addresses{"127.0.0.1"};
  for (const live::NodePlace& place : all) {
    const live::NodeAddresses& own = place.addresses;
    addresses.insert({own.client.host, own.peer_listen.host, own.peer_advertise.host});
  }
  write(directory_, member.name, authority_.value().issue(key_type(), member.name, addresses));

  Settings named;
  const auto add = [&named](const std::string& name, const std::string& text) { named[name] = {text, text}; };
  for (const auto& [prefix, is_secure] :
       {std::pair<std::string, bool>("", settings_.has_client_tls), {"peer-", settings_.has_peer_tls}}) {
    if (!is_secure) continue;
    add(prefix + "cert-file", directory_ / (member.name + ".crt"));
    add(prefix + "key-file", directory_ / (member.name + ".key"));
    if (!prefix.empty() || settings_.asks_clients_for_certificates)
      add(prefix + "trusted-ca-file", directory_ / "ca.crt");
  }
  if (!settings_.token_signature.empty())
    add("auth-token", settings_.text_of("auth-token") + ",priv-key=" + (directory_ / "tokens.key").string());
  return named;
}

std::shared_ptr<const http::Tls> RunCertificates::client_tls() const {
  const std::scoped_lock lock(mutex_);
  return client_tls_;
}

}  // namespace faultline::etcd
