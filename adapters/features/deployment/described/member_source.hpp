// DescribedMembers: the members of a described cluster, as its status probe shows them. Any thread.
#pragma once

#include "adapters/features/deployment/members/member_view.hpp"
#include "member_probe.hpp"
#include "sites.hpp"

namespace faultline::systems {

class DescribedMembers final : public members::MemberSource {
 public:
  // The references outlive it.
  DescribedMembers(StatusDescription fields, const Sites& sites, MemberProbe& probe)
      : MemberSource({.lists_only_hosts = !fields.hosts.empty()}),
        fields_(std::move(fields)),
        sites_(sites),
        probe_(probe) {}

  // Those of --endpoints, as n1, n2 and so on.
  [[nodiscard]] std::vector<members::MemberEndpoint> named() const;

  Result<members::MemberReport> ask(const http::Url& url) override { return probe_.report_of(sites_.at(url.given)); }
  bool responds(const http::Url&, const std::string& silence) override { return silence.starts_with("HTTP "); }
  [[nodiscard]] Result<http::Url> url_of(const std::string& listed) const override;
  [[nodiscard]] live::ClusterLacks lacks(const members::MemberReport& newest, bool has_ids) const override;

 private:
  [[nodiscard]] http::Url url_at(const live::Endpoint& address) const;

  const StatusDescription fields_;
  const Sites& sites_;
  MemberProbe& probe_;
};

}  // namespace faultline::systems
