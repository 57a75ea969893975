// What a file was saved as: packed, in UTF-16, with other line ends, or with what terminals and web pages add. The
// history is that of the plain file, or there is an error.
#include <zlib.h>
#include <zstd.h>

#include <faultline/rng.hpp>

#include <functional>

#include "history/unicode.hpp"
#include "random_values.hpp"
#include "support.hpp"
#include "tests/support/writers/writers.hpp"

namespace faultline {
namespace {

const std::string plain =
    "{\"index\":0,\"time\":1,\"type\":\"invoke\",\"process\":0,\"f\":\"write\",\"value\":\"é €\"}\n"
    "{\"index\":1,\"time\":2,\"type\":\"ok\",\"process\":0,\"f\":\"write\",\"value\":\"é €\"}\n"
    "{\"index\":2,\"time\":3,\"type\":\"invoke\",\"process\":1,\"f\":\"read\",\"value\":null}\n"
    "{\"index\":3,\"time\":4,\"type\":\"ok\",\"process\":1,\"f\":\"read\",\"value\":\"é €\"}\n";

std::string gzip(std::string_view text) {
  z_stream zlib{};
  EXPECT_EQ(::deflateInit2(&zlib, 6, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
  std::string out(::deflateBound(&zlib, static_cast<uLong>(text.size())) + 32, '\0');
  zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  zlib.avail_in = static_cast<uInt>(text.size());
  zlib.next_out = reinterpret_cast<Bytef*>(out.data());
  zlib.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(::deflate(&zlib, Z_FINISH), Z_STREAM_END);
  out.resize(zlib.total_out);
  ::deflateEnd(&zlib);
  return out;
}

std::string zstd(std::string_view text) {
  std::string out(::ZSTD_compressBound(text.size()), '\0');
  out.resize(::ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
  return out;
}

// Of characters below 0x10000.
std::string utf16(std::string_view text, bool big_endian, bool mark) {
  std::string out;
  const auto add = [&](unsigned unit) {
    const char high = static_cast<char>(unit >> 8U);
    const char low = static_cast<char>(unit & 0xffU);
    out += big_endian ? high : low;
    out += big_endian ? low : high;
  };
  if (mark) add(0xfeff);
  for (std::size_t i = 0; i < text.size();) {
    const auto byte = [&](std::size_t at) { return static_cast<unsigned>(static_cast<unsigned char>(text[at])); };
    const unsigned first = byte(i);
    if (first < 0x80) {
      add(first);
      i += 1;
    } else if (first < 0xe0) {
      add((first & 0x1fU) << 6U | (byte(i + 1) & 0x3fU));
      i += 2;
    } else {
      add((first & 0xfU) << 12U | (byte(i + 1) & 0x3fU) << 6U | (byte(i + 2) & 0x3fU));
      i += 3;
    }
  }
  return out;
}

std::string replaced(std::string text, std::string_view what, std::string_view with) {
  for (std::size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
  return text;
}

TEST(Encodings, PackedAndUtf16FilesHoldTheSameHistory) {
  const History expected = read_ok(plain).history;
  const std::vector<std::string> files{gzip(plain),
                                       zstd(plain),
                                       utf16(plain, false, true),
                                       utf16(plain, true, true),
                                       gzip(utf16(plain, false, true)),
                                       zstd("\xef\xbb\xbf" + plain),
                                       gzip(plain.substr(0, 150)) + gzip(plain.substr(150)) + std::string(512, '\0'),
                                       zstd(plain.substr(0, 150)) + zstd(plain.substr(150))};
  for (std::size_t i = 0; i < files.size(); ++i) EXPECT_EQ(difference(expected, read_ok(files[i]).history), "") << i;
  EXPECT_NE(find_remark(read_ok(files[2]), "utf-16"), nullptr);
  EXPECT_TRUE(read_ok(files[0]).remarks.empty());
}

TEST(Encodings, LongPackedHistoriesStreamThroughEveryFormat) {
  History history;
  for (Process p = 0; p < 20'000; ++p) {
    ASSERT_TRUE(history.append({.process = p, .f = "put", .key = Value("k"), .value = Value("é")}).ok());
    ASSERT_TRUE(
        history.append({.type = EventType::ok, .process = p, .f = "put", .key = Value("k"), .value = Value("é")}).ok());
  }
  for (const Format format : {Format::jsonl, Format::jepsen_edn, Format::kv_log}) {
    const std::string text = write_history(history, format).value().text;
    for (const std::string& file : {gzip(text), zstd(text), utf16(text, false, true)})
      EXPECT_EQ(difference(history, read_ok(file).history), "");
  }
}

TEST(Encodings, EveryCutOfAPackedOrUtf16FileIsAnErrorOrRemarked) {
  for (const std::string& file : {gzip(plain), zstd(plain), utf16(plain, false, true), utf16(plain, true, true)}) {
    for (std::size_t size = 1; size < file.size(); ++size) {
      const auto read = read_history(file.substr(0, size), {}, "h");
      if (read.ok()) {
        EXPECT_FALSE(read.value().remarks.empty()) << size;
      } else {
        EXPECT_EQ(read.error().exit_code(), 64) << size;
        EXPECT_TRUE(begins_with(read.error().message, "h:")) << size;
      }
    }
  }
  EXPECT_TRUE(holds(read_error(gzip(plain).substr(0, 60)), "it is cut short"));
  EXPECT_TRUE(holds(read_error(zstd(plain).substr(0, 60)), "it is cut short"));
}

TEST(Encodings, DamagedPackedFilesNeverCrashAndNeverGiveAnotherHistory) {
  const History expected = read_ok(plain).history;
  const std::string file = gzip(plain);
  Rng rng(11);
  int harmless = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string damaged = file;
    const std::size_t at = 10 + rng.below(damaged.size() - 10);  // the header says nothing about the text
    damaged[at] = static_cast<char>(damaged[at] ^ (1 << rng.below(8)));
    const auto read = read_history(damaged, {}, "h");
    // A few bits between the last block and its checksum mean nothing.
    if (read.ok()) {
      EXPECT_EQ(difference(expected, read.value().history), "") << "round " << round << ", byte " << at;
      ++harmless;
    }
  }
  EXPECT_LT(harmless, 100);
  EXPECT_TRUE(holds(read_error(gzip(plain) + "more"), "gzip"));
}

TEST(Encodings, AFileThatUnpacksToAThousandTimesItsSizeIsReadInPieces) {
  std::string blank_lines(std::size_t{32} << 20, ' ');
  for (std::size_t at = 0; at < blank_lines.size(); at += std::size_t{1} << 20) blank_lines[at] = '\n';
  std::string file = gzip(plain);
  for (int i = 0; i < 4; ++i) file += gzip(blank_lines);
  EXPECT_EQ(read_ok(file).history.size(), 4U);
  EXPECT_TRUE(holds(read_error(gzip(std::string(std::size_t{32} << 20, 'x'))), "expected"));
}

TEST(Encodings, WhatTerminalsAndPagesAddIsTakenAway) {
  const History expected = read_ok(plain).history;
  const std::vector<std::string> files{
      replaced(plain, "\n", "\r\n"),
      replaced(plain, "\n", "\r\r\n"),
      replaced(plain, "\n", "\r"),
      replaced(plain, "\n", " \t \n"),
      replaced(plain, "\n", "\n \t\n"),
      replaced(plain, "\n", "\n\u00a0\u200b\n"),
      replaced(plain, ",\"f\"", ",\u00a0\"f\""),
      replaced(plain, "{", "\u200b{"),
      replaced(plain, "{", "\x1b[1;32m{"),
      replaced(plain, "\"write\"", "\x1b[0m\x1b[38;5;4m\"wr\x1b[1mite\"\x1b[0m"),
      replaced(plain, "}", "}\x1b]8;;http://x/\x1b\\\x1b(B"),
  };
  for (std::size_t i = 0; i < files.size(); ++i) EXPECT_EQ(difference(expected, read_ok(files[i]).history), "") << i;
  const Remark* colours = find_remark(read_ok(files[8]), "colours");
  EXPECT_EQ(find_remark(read_ok(files[4]), "colours"), nullptr);
  ASSERT_NE(colours, nullptr);
}

TEST(Encodings, ColoursAndWideBlanksGoInEveryFormatButNotWithinText) {
  const std::string edn =
      "{:type :invoke, :process 0, :f :write, :value \"a\u00a0\x1b[1m;\"} ; it's \"odd\n{:type :ok, :process 0, :f "
      ":write, "
      ":value \"a\u00a0\x1b[1m;\"}\n";
  const History expected = read_ok(edn).history;
  EXPECT_EQ(expected.value(0), Value("a\u00a0\x1b[1m;"));
  const std::string dressed = replaced(replaced(edn, ", ", ",\u00a0"), "{", "\x1b[32m{");
  EXPECT_EQ(difference(expected, read_ok(dressed).history), "");
  const std::string log =
      "INFO  jepsen.util - 0\t:invoke\t:write\t1\n\x1b[32mINFO  jepsen.util - 0\t:ok\t:write\t1\x1b[0m\n";
  EXPECT_EQ(read_ok(log).history.size(), 2U);
  EXPECT_EQ(find_remark(read_ok(log), "colours")->count, 2U);
}

TEST(Encodings, EscapeSequencesAcrossTheBoundariesOfChunksAreTakenAway) {
  std::string dressed;
  std::string bare;
  for (int i = 0; i < 30'000; ++i) {
    const std::string event = "{:type :info, :process -1, :f :x, :value " + std::to_string(i) + "}";
    dressed += "\x1b[38;5;" + std::to_string(i % 256) + "m" + event + "\u00a0\u2003\x1b[0m\n";
    bare += event + "\n";
  }
  const ReadResult read = read_ok(dressed);
  EXPECT_EQ(difference(read_ok(bare).history, read.history), "");
  EXPECT_EQ(find_remark(read, "colours")->count, 60'000U);
  EXPECT_EQ(read.history.line(29'999), 30'000U);
}

TEST(Encodings, SmallFilesAndValuesMayHaveMarksOrBeInUtf16) {
  const std::string text = "{\"é\": 1}\n";
  for (const std::string& file : {text, "\xef\xbb\xbf" + text, utf16(text, false, true), utf16(text, true, true)}) {
    EXPECT_EQ(decoded_text(file).value(), text);
    EXPECT_EQ(parse_json(file).value(), Value::map({{"é", 1}}));
  }
  for (const std::string& file : {std::string(), std::string("x"), std::string("\xe9"), utf16(text, false, false)})
    EXPECT_EQ(decoded_text(file).value(), file);  // Without a mark it is for the parser to refuse.
}

TEST(Encodings, Utf16WithoutAMarkIsRefusedWithTheRemedy) {
  for (const bool big_endian : {false, true}) {
    EXPECT_EQ(read_history(utf16(plain, big_endian, false), {}, "h").error().to_string(),
              "h:1:1: error: expected UTF-8, found a zero byte\n  save the file as UTF-8");
  }
}

TEST(Encodings, DamagedUtf16IsRefusedAtItsLine) {
  const std::string start = utf16("\n\n", false, true), high = "\x3d\xd8", low = "\x01\xde";
  for (const std::string& damage : {std::string("x"), high, low, high + high, low + high}) {
    EXPECT_EQ(decoded_text(start + damage).error().message, "line 3: expected UTF-16, found half of a character");
    EXPECT_TRUE(begins_with(read_error(start + damage), "h:3: error: expected UTF-16, found half of a character"));
  }
}

TEST(Encodings, ASurrogatePairMaySpanThePiecesOfUtf16) {
  const std::string pair = "\x3d\xd8\x01\xde";
  for (std::size_t cut = 0; cut <= pair.size(); ++cut) {
    Utf16Decoder decoder(std::endian::little);
    const std::string first = decoder.add(pair.substr(0, cut), false).value();
    EXPECT_EQ(first + decoder.add(pair.substr(cut), true).value(), "\U0001f601") << cut;
  }
}

}  // namespace
}  // namespace faultline
