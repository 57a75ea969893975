// What `faultline init` writes: a description, a client and an example server, made of the files in ../../starters. Pure.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::systems {

// The part of a gRPC client that follows from a .proto file.
struct GrpcStarter {
  std::string calls;       // Python: the body of the client's `perform`
  std::string guess;       // a sentence that names the methods that were chosen
  std::string proto = {};  // the file's path from the new folder
};
// Bad input: the text of the .proto file is malformed, or has no method without streams.
Result<GrpcStarter> grpc_starter(const std::string& file, std::string_view proto);

struct StarterOptions {
  std::string name;
  std::string client;    // one of starter_languages
  bool is_bare = false;  // without the example server
  // Of nodes that a Compose file starts: its path from the new folder, and their port for clients, 0 if it names none.
  std::string compose;
  std::vector<std::string> services;
  std::uint16_t port = 0;
  std::map<std::string, std::uint16_t> client_ports;  // of the services that have another one
  GrpcStarter grpc = {};
};

// By the names of the files.
Texts starter_files(const StarterOptions& options);

// The same files with a decoder program, which their description then names.
Texts with_decoder(Texts files);

struct ModelStarter {
  Texts files;
  std::string command;
  std::vector<std::string> arguments;  // The files whose paths follow the command.
};
// A model program for the example server. REQUIRES: the language is python or go.
ModelStarter model_starter(std::string_view language);
// A model program in Python that has only properties.
ModelStarter properties_starter();

}  // namespace faultline::systems
