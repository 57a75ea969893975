#include "look_up.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <future>
#include <map>
#include <thread>

#include "urls.hpp"

namespace faultline::http {
namespace {

using Lookup = std::shared_future<Result<live::Endpoint>>;

bool is_answered(const Lookup& lookup) { return lookup.wait_for(Duration()) == std::future_status::ready; }

// Asio's resolver has one thread for all names, and its loop cannot end before a lookup does. So each name gets a thread
// of its own, and at most one.
Lookup start_lookup(const live::Endpoint& given) {
  static std::mutex mutex;
  static std::map<std::string, Lookup> latest;
  const std::scoped_lock lock(mutex);
  Lookup& lookup = latest[given.host];
  if (lookup.valid() && !is_answered(lookup)) return lookup;
  std::packaged_task task([given] { return resolve(given); });
  lookup = task.get_future().share();
  std::thread(std::move(task)).detach();
  return lookup;
}

}  // namespace

boost::asio::awaitable<Result<boost::asio::ip::tcp::endpoint>> look_up(live::Endpoint given,
                                                                       std::chrono::steady_clock::time_point deadline) {
  namespace ip = boost::asio::ip;
  boost::system::error_code is_name;
  if (const ip::address address = ip::make_address(given.host, is_name); !is_name)
    co_return ip::tcp::endpoint(address, given.port);
  const Lookup lookup = start_lookup(given);
  const auto executor = co_await boost::asio::this_coro::executor;
  boost::asio::steady_timer timer(executor);
  while (!is_answered(lookup)) {
    if (std::chrono::steady_clock::now() >= deadline)
      co_return Error::environment("timeout while looking up " + given.host);
    timer.expires_after(std::chrono::milliseconds(2));
    (void)co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  if (!lookup.get()) co_return lookup.get().error();
  co_return ip::tcp::endpoint(ip::make_address(lookup.get().value().host), given.port);
}

}  // namespace faultline::http
