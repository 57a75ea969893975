#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include <algorithm>

#include "history/base/hex.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "http.hpp"

namespace faultline::wire::formats {
namespace {

namespace beast = boost::beast;

template <bool IsRequest>
class HeadParser final : public beast::http::basic_parser<IsRequest> {
 public:
  HttpHead parse(std::string_view text) && {
    this->header_limit(UINT32_MAX);
    this->body_limit(UINT64_MAX);
    Code error;
    const std::size_t used = this->put(boost::asio::const_buffer(text.data(), text.size()), error);
    if (error || used != text.size() || !this->is_header_done()) unreadable("a message is not valid HTTP");
    if (this->is_done()) {
      head_.length = 0;
    } else if (this->chunked()) {
      head_.is_chunked = true;
    } else if (const auto length = this->content_length()) {
      head_.length = *length;
    }
    return std::move(head_);
  }

 private:
  using Text = beast::string_view;
  using Code = beast::error_code;

  void on_request_impl(beast::http::verb, Text method, Text target, int, Code&) override {
    const std::string_view whole(target.data(), target.size());
    const std::size_t mark = whole.find('?');
    head_.method = text_of_bytes({method.data(), method.size()});
    head_.path = text_of_bytes(whole.substr(0, mark));
    if (mark != std::string_view::npos) head_.query = whole.substr(mark + 1);
  }
  void on_response_impl(int status, Text, int, Code&) override { head_.status = status; }
  void on_field_impl(beast::http::field field, Text name, Text value, Code&) override {
    if (field == beast::http::field::content_encoding) head_.is_compressed = !beast::iequals(value, "identity");
    if (field == beast::http::field::unknown && beast::iequals(name, "X-Etcd-Cluster-ID"))
      head_.names_etcd_cluster = true;
  }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(beast::http::field, Text, Text, Code&) override {}
#endif
  void on_header_impl(Code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
  std::size_t on_body_impl(Text, Code&) override { return 0; }
  void on_chunk_header_impl(std::uint64_t, Text, Code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, Text, Code&) override { return 0; }
  void on_finish_impl(Code&) override {}

  HttpHead head_;
};

Value parameter_value(const std::string& text) {
  if (text == "true" || text == "false") return text == "true";
  const std::int64_t number = parse_number<std::int64_t>(text).value_or(0);
  if (std::to_string(number) == text) return number;
  return text_of_bytes(text);
}

}  // namespace

HttpHead parse_http_head(bool is_request, std::string_view text) {
  return is_request ? HeadParser<true>().parse(text) : HeadParser<false>().parse(text);
}

Value query_parameters(std::string_view query) {
  if (query.empty()) return {};
  std::vector<Value::Entry> parameters;
  for (std::string& pair : split(query, '&')) {
    std::ranges::replace(pair, '+', ' ');
    const std::size_t mark = pair.find('=');
    const std::string value = mark == std::string::npos ? "" : percent_decoded(pair.substr(mark + 1));
    parameters.emplace_back(text_of_bytes(percent_decoded(pair.substr(0, mark))), parameter_value(value));
  }
  return Value::map(std::move(parameters));
}

}  // namespace faultline::wire::formats
