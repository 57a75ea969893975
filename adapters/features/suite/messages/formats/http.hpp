// HTTP/1 with bodies of JSON or gob, and etcd's peer protocol on top of it.
#pragma once

#include "reader.hpp"

namespace faultline::wire::formats {

struct HttpHead {
  std::string method, path, query;  // of a request
  int status = 0;                   // of a response
  // A body with neither a length nor chunks ends with the connection.
  std::optional<std::uint64_t> length;
  bool is_chunked = false, is_compressed = false, names_etcd_cluster = false;
};
// REQUIRES: the text ends with its first empty line.
HttpHead parse_http_head(bool is_request, std::string_view text);
// A map, with integers and booleans where the text spells one. It is null if there are no parameters.
Value query_parameters(std::string_view query);

Match match_http(std::string_view bytes);
// The connections of a cluster share `is_etcd`, because a request such as GET /version does not show who sent it.
std::unique_ptr<Reader> new_http_reader(bool& is_etcd);

}  // namespace faultline::wire::formats
