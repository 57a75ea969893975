// One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <iostream>
#include <vector>

addrinfo* address = nullptr;

int connect() {
  const int server = socket(address->ai_family, SOCK_STREAM, 0);
  const timeval limit{2, 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) setsockopt(server, SOL_SOCKET, option, &limit, sizeof limit);
  if (connect(server, address->ai_addr, address->ai_addrlen) == 0) return server;
  close(server);
  return -1;
}

std::string perform(const std::string& f, const std::string& key, const std::string* value) {
  std::string request, reply;
  // FILL IN: how your system is asked.
  if (f == "read") request = "read " + key + "\n";
  if (f == "write") request = "write " + key + " " + value[0] + "\n";
  if (f == "cas") request = "cas " + key + " " + value[0] + " " + value[1] + "\n";
  if (request.empty()) return R"("type":"fail","error":"unsupported")";
  const int server = connect();
  if (server < 0) return R"("type":"fail","error":"no connection")";  // fail: it certainly was not done, as nothing was sent
  send(server, request.data(), request.size(), MSG_NOSIGNAL);
  char last = 0;
  while (read(server, &last, 1) == 1 && last != '\n') reply += last;
  close(server);
  if (last != '\n') reply.clear();
  if (reply == "ok") return R"("type":"ok")";                                              // ok: it was done
  if (reply.find("ok ") == 0) return R"("type":"ok","value":)" + reply.substr(3);          // a read has a number, or null
  if (reply.find("no ") == 0) return R"("type":"fail","error":")" + reply.substr(3) + '"';  // fail: the server changed nothing
  return R"("type":"info","error":"no answer")";                                           // info: perhaps it was done, or will be
}

int main(int, char** arguments) {
  if (getaddrinfo(arguments[1], arguments[2], nullptr, &address) != 0) return 1;
  for (std::string line; std::getline(std::cin, line);) {
    // The fields always come in this order: {"id":1,"f":"cas","key":"r0","value":[7,9],…}
    std::vector<std::string> words;
    for (char* word = &line[0]; (word = std::strtok(word, "{}[]:,\"")) != nullptr; word = nullptr) words.push_back(word);
    std::cout << "{\"id\":" << words[1] << ',' << perform(words[3], words[5], &words[7]) << '}' << std::endl;
  }
}
