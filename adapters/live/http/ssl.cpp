// Asio's TLS, compiled once, as adapters/live/asio.cpp does with the rest of it.
#include <boost/asio/ssl/impl/src.hpp>
