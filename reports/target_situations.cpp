#include "target_situations.hpp"

#include "campaign/campaign_parts.hpp"

namespace faultline::reports {
namespace {

std::string_view name_among_targets(const CampaignReport& report, const std::string& target) {
  return has_several_targets(report) ? std::string_view(target) : std::string_view();
}

}  // namespace

std::vector<std::string> raft_situations_lines(const CampaignReport& report) {
  std::vector<std::string> lines;
  for (const auto& [target, met] : report.raft_situations)
    lines.push_back(raft_situations_line(met, name_among_targets(report, target)));
  return lines;
}

Value raft_situations_value(const CampaignReport& report) {
  std::vector<Value::Entry> by_target;
  for (const auto& [target, met] : report.raft_situations) by_target.emplace_back(target, raft_situations_value(met));
  return Value::map(std::move(by_target));
}

std::string raft_situations_markdown(const CampaignReport& report) {
  std::string text;
  for (const auto& [target, met] : report.raft_situations)
    text += raft_situations_markdown(met, name_among_targets(report, target));
  return text;
}

void write_raft_situations(HtmlWriter& html, const CampaignReport& report) {
  for (const auto& [target, met] : report.raft_situations)
    write_raft_situations(html, met, name_among_targets(report, target));
}

}  // namespace faultline::reports
