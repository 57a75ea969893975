// What a run keeps of the user's settings of etcd, what it replaces, and what it refuses.
#include "adapters/etcd/settings/user_settings.hpp"

#include <gtest/gtest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace faultline::etcd {
namespace {

using namespace std::chrono_literals;
using Flags = std::vector<std::string>;
using Names = std::set<std::string>;

Result<UserSettings> settings_of_file(const std::string& text, Flags flags = {}) {
  const std::filesystem::path file = testing::TempDir() + std::to_string(::getpid()) + "-etcd.yaml";
  std::ofstream(file) << text;
  flags.push_back("--config-file=" + file.string());
  auto settings = read_user_settings(flags);
  std::filesystem::remove(file);
  return settings;
}

Names kept_names(const UserSettings& settings) {
  Names names;
  for (const auto& [name, setting] : settings.kept) names.insert(name);
  return names;
}

TEST(EtcdSettings, NoPathOrAddressOfAFileIsKept) {
  const UserSettings settings = settings_of_file(R"(
name: a
Data-Dir: /var/lib/etcd
wal-dir: wal
listen-metrics-urls: http://10.0.0.1:2381
listen-client-http-urls: http://10.0.0.1:2382
initial-cluster: a=http://10.0.0.1:2380
discovery-srv: example.test
discovery-config: {client: {endpoints: [10.0.0.9:2379], auth: {password: secret}}}
enable-distributed-tracing: true
log-outputs: [/var/log/etcd.log]
log-level: warn
auth-token: jwt,pub-key=/k.pub,priv-key=/k,sign-method=ES256,ttl=5m
peer-transport-security: {key-file: /k, allowed-cn: [peer], client-cert-auth: true}
snapshot-count: 500
)")
                                    .value();
  EXPECT_EQ(kept_names(settings), (Names{"auth-token", "peer-client-cert-auth", "snapshot-count"}));
  EXPECT_EQ(settings.text_of("auth-token"), "jwt,sign-method=ES256,ttl=5m");
  EXPECT_EQ(settings.token_signature, "ES256");
  EXPECT_EQ(settings.replaced.size(), 14U);
  EXPECT_TRUE(settings.has_peer_tls);
  EXPECT_FALSE(settings.has_client_tls);
}

TEST(EtcdSettings, AnUnknownSettingThatMayNameAPlaceIsRefusedWithItsLine) {
  for (const char* line :
       {"backup-dir: copies", "audit: /var/log/audit", "collector: otel.example.test:4317",
        "sinks: [https://example.test]", "ListenPeerUrls: [{Scheme: http, Host: a}]", "force-new-cluster: true",
        "proxy: 'on'", "election-timeout: 2s", "heartbeat-interval: 300"}) {
    const auto settings = settings_of_file(std::string("pre-vote: true\n") + line);
    ASSERT_FALSE(settings.ok()) << line;
    EXPECT_EQ(settings.error().kind, ErrorKind::bad_input);
    EXPECT_TRUE(settings.error().message.contains("etcd.yaml:2: error: ")) << settings.error().message;
  }
}

TEST(EtcdSettings, WhatEtcdWouldIgnoreOrFailOnIsNotRepaired) {
  for (const char* line : {"cert-file: a.crt", "peer-client-cert-auth: true", "grpc-keepalive-timeout: 20s",
                           "listen-peer-urls: https://a:2380",
                           "listen-client-urls: http://a:2379\nclient-transport-security: {cert-file: a.crt}"}) {
    const auto settings = settings_of_file(line);
    ASSERT_FALSE(settings.ok()) << line;
    EXPECT_TRUE(settings.error().message.contains("etcd.yaml:1: error: ")) << settings.error().message;
  }
  EXPECT_TRUE(
      settings_of_file("listen-client-urls: http://a:1,https://a:2\nclient-transport-security: {auto-tls: true}").ok());
}

TEST(EtcdSettings, AFileThatIsNoMapOfSettingsIsRefused) {
  for (const char* text :
       {"ETCD_NAME=a\nETCD_DATA_DIR=/x\n", "a: [1\n", "a: &a [*a]\n", "kind: Pod\nspec: {hostNetwork: true}\n"})
    EXPECT_FALSE(settings_of_file(text).ok()) << text;
  EXPECT_FALSE(read_user_settings(Flags{"--config-file=/no/such/file"}).ok());
}

TEST(EtcdSettings, EmptyAndDisabledKeysAskForNothing) {
  const UserSettings settings =
      settings_of_file(
          "\xef\xbb\xbfwal-dir:\r\nproxy: off\r\nforce-new-cluster: false\r\n"
          "client-transport-security:\r\n  cert-file:\r\n  client-cert-auth: no\r\n  auto-tls: false\r\n")
          .value();
  EXPECT_FALSE(settings.has_client_tls || settings.has_peer_tls);
  EXPECT_EQ(settings.replaced, Names());
  EXPECT_EQ(settings.timeouts.value_or(Timeouts{0s, 0s}).election_timeout, 1s)
      << "etcd's default, and none that is sampled";
}

TEST(EtcdSettings, EachWayToAskForTlsGivesItToTheRightSide) {
  for (const char* flag : {"--cert-file=c", "--client-cert-auth", "--auto-tls"}) {
    const UserSettings settings = read_user_settings(Flags{flag}).value();
    EXPECT_TRUE(settings.has_client_tls && !settings.has_peer_tls) << flag;
  }
  for (const char* flag : {"--peer-key-file=k", "-peer-client-cert-auth", "--peer-auto-tls=true"}) {
    const UserSettings settings = read_user_settings(Flags{flag}).value();
    EXPECT_TRUE(settings.has_peer_tls && !settings.has_client_tls) << flag;
  }
}

TEST(EtcdSettings, AFlagOverridesTheFileInTheFormOfAFile) {
  const UserSettings settings = settings_of_file("election-timeout: 2500\nheartbeat-interval: 50\n",
                                                 {"--election-timeout", "400", "--grpc-keepalive-interval=1h30m",
                                                  "--auto-compaction-retention=5m", "--pre-vote"})
                                    .value();
  EXPECT_EQ(settings.timeouts.value_or(Timeouts()).election_timeout, 400ms);
  EXPECT_EQ(settings.timeouts.value_or(Timeouts()).heartbeat_interval, 50ms);
  EXPECT_EQ(settings.kept.at("grpc-keepalive-interval").in_file, Value(Duration(90min).count()));
  EXPECT_EQ(settings.kept.at("auto-compaction-retention").in_file, Value("5m"));
  EXPECT_EQ(settings.kept.at("pre-vote").in_file, Value(true));
  EXPECT_TRUE(settings.compacts());
}

}  // namespace
}  // namespace faultline::etcd
