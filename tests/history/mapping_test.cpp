// Mappings: their language, what they make of each format, the guesses that become entries, and the account of the rest.
#include <faultline/rng.hpp>

#include "history/read/mapping/mapping.hpp"
#include "history/unicode.hpp"
#include "support.hpp"

namespace faultline {
namespace {

ReadOptions mapping_of(const std::string& text) { return {.fields = mapped::parse_file(text).value()}; }

// "put "x" 1 ok; get "x" ok 1; ": arguments of changes, outcomes, and results of reads.
std::string operations_of(const History& history) {
  std::string text;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    const bool reads = operation.f == "get" || operation.f == "read";
    text += operation.f + " ";
    if (!operation.key.is_null()) text += operation.key.to_string() + " ";
    if (!reads) text += operation.input.to_string() + " ";
    text += to_string(operation.outcome);
    if (reads && operation.is_ok()) text += " " + operation.output.to_string();
    text += "; ";
  }
  return text;
}

std::string remark_text(const ReadResult& read, std::string_view kind) {
  const Remark* remark = find_remark(read, kind);
  return remark == nullptr ? "none" : remark->text;
}

// The entries of the first --fields in a message.
std::string advised_in(const std::string& message) {
  const std::string rest = message.substr(message.find("--fields ") + 9);
  return rest.starts_with('\'') ? rest.substr(1, rest.find('\'', 1) - 1) : rest.substr(0, rest.find_first_of("; "));
}

// Also checks that the printed mapping, when it is passed back, reads the file in the same way.
std::string read_mapped(const std::string& text, const std::string& mapping = "") {
  const ReadResult read = read_ok(text, mapping_of(mapping));
  const std::string printed = advised_in(remark_text(read, "mapping"));
  EXPECT_EQ(operations_of(read_ok(text, mapping_of(printed)).history), operations_of(read.history)) << printed;
  return operations_of(read.history);
}

// JSON records with these further fields, one after the other.
std::string serial_records(const std::vector<std::string>& fields) {
  std::string text;
  for (std::size_t i = 0; i < fields.size(); ++i)
    text += R"({"client":0,"call":)" + std::to_string(2 * i) + R"(,"return":)" + std::to_string(2 * i + 1) + "," +
            fields[i] + "}\n";
  return text;
}

TEST(MappingFiles, AreReadAsEditorsSaveThem) {
  const std::vector<FieldName> expected{{"key", "in.k"}, {"f.put", "SET|W"}, {"fail", R"("no, #2")"}};
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    const std::string text =
        "# it's \"mine" + end + "key\t= in.k, f.put=SET|W,  # two" + end + end + R"(fail = "no, #2")";
    std::string utf16 = "\xff\xfe";
    for (const char c : text) utf16 += {c, '\0'};
    for (const std::string& saved : {text, text + end, "\xef\xbb\xbf" + text, text + "\u00a0", utf16})
      EXPECT_EQ(mapped::parse_file(decoded_text(saved).value()).value(), expected) << saved;
  }
}

TEST(MappingFiles, AWrongEntryIsRefusedAtItsLine) {
  for (const std::string wrong :
       {"kye=k", "key", "key=", "ok=a||b", "fail=\"open", "key.x=k", "put.f=x", "=k", "ok=\xe9"}) {
    const auto parsed = mapped::parse_file("value=v\n\n" + wrong + "\n");
    ASSERT_FALSE(parsed.ok()) << wrong;
    EXPECT_EQ(parsed.error().line, 3U) << wrong;
  }
  EXPECT_TRUE(holds(read_error("", {.fields = {{"reslt", "r"}}}), "did you mean result?"));
}

TEST(MappingFiles, AnyWordComesBackFromItsSpelling) {
  constexpr std::string_view letters = "a,|=#\"\\' .\t\n*";
  Rng rng(1);
  for (int round = 0; round < 2000; ++round) {
    std::string word;
    while (rng.chance(0.8)) word += letters[rng.below(letters.size())];
    const std::vector<mapped::Entry> entries{{.role = mapped::Role::fail, .path = "p" + word, .word = word}};
    const auto back = mapped::Mapping::make(mapping_of(mapped::spelled(entries)).fields).value().entries;
    ASSERT_EQ(back.size(), 1U) << word;
    EXPECT_EQ(back[0].word, word);
    EXPECT_EQ(back[0].path, "p" + word);
  }
}

TEST(Mappings, ApplyToEveryFormatOfEvents) {
  const std::string asked = R"({"type":"invoke","process":0,"f":"swapif","value":[7,1,2]})";
  const std::string answered = R"({"type":"fail","process":0,"f":"swapif","error":"slow"})";
  for (const std::string& file : std::vector<std::string>{
           asked + "\n" + answered + "\n", "[" + asked + ",\n" + answered + "]",
           "{:type :invoke :process 0 :f :swapif :value [7 1 2]}\n{:type :fail :process 0 :error :slow}",
           "0\t:invoke\t:swapif\t[7 1 2]\n:nemesis\t:info\t:start\tnil\n0\t:fail\t:swapif\tnil\tslow\n",
           "INFO  jepsen.util - 0\t:invoke\t:swapif\t[7 1 2]\nINFO  jepsen.util - 0\t:fail\t:swapif\t:slow\n",
           "type,process,f,value,error\ninvoke,0,SwapIf,[7 1 2],\nfail,0,,,slow\n"}) {
    EXPECT_EQ(read_mapped(file, "f.cas=swapif,key=value.0,cas.expected=value.1,cas.value=value.2,info=slow"),
              "cas 7 [1 2] info; ")
        << file;
  }
}

TEST(Mappings, PairCallsAndReturnsAlsoWhenLinesAreSortedByTime) {
  const std::string file = R"({"at":4,"e":"ret","id":"b","d":{"v":5}}
{"at":1,"e":"req","id":"a","d":{"o":1,"k":9,"v":5}}
{"at":2,"e":"ret","id":"a","d":{"why":"reset"}}
{"at":3,"e":"req","id":"b","d":{"o":0,"k":9}}
{"at":5,"e":"req","id":"b","d":{"o":2}}
{"at":6,"e":"ret","id":"b"}
)";
  ReadOptions options = mapping_of(
      "time=at,type=e,invoke=req,ok=ret,process=id,f=d.o,key=d.k,value=d.v,error=d.why\n"
      "f.read=0,f.write=1,f.ping=2,skip=ping");
  options.order = LineOrder::time;
  const ReadResult read = read_ok(file, options);
  EXPECT_EQ(operations_of(read.history), "write 9 5 info; read 9 ok 5; ");
  EXPECT_EQ(remark_text(read, "skipped-operations"), "operations that are skipped: ping (1)");
}

// Events with renamed fields, of which a few are missing, repeated or odd.
std::vector<std::string> renamed_lines(Rng& rng) {
  const auto any = [&](const std::vector<std::string>& texts) { return texts[rng.below(texts.size())]; };
  std::vector<std::string> lines;
  for (int n = 0; n < 12; ++n) {
    const std::string f = any({R"("S")", R"("s")", R"("get")"}), key = any({"1", R"("x")"});
    for (const std::string& type : {any({"call", "invoke"}), any({"ok", "back", "back", "fail", "info", "late"})}) {
      std::string line = R"({"e":")" + type + R"(","p":)" + std::to_string(n % 5);
      const auto add = [&](double chance, const std::string& name, const std::string& value) {
        if (rng.chance(chance))
          line += ", \"" + name + "\":" + (rng.chance(0.005) ? any({"null", R"("")", "-1"}) : value);
      };
      add(0.99, "o", f);
      add(0.99, "k", key);
      add(0.8, "v", any({"1", "null", R"("")", "[1,2]"}));
      add(0.4, "r", any({"2", "null", R"("")"}));
      add(0.2, "why", any({"null", R"("")", R"("eof")"}));
      add(0.2, "time", std::to_string(lines.size()));
      add(0.05, any({"pad", "pad", "other", "value", "p"}), "7");
      lines.push_back(line + "}");
    }
  }
  return lines;
}

TEST(Mappings, ThatOnlyRenameReadPlainLinesAsTheyReadAnyOther) {
  const ReadOptions options = mapping_of(
      "type=e,process=p,f=o,key=k,value=v,result=r,error=why,ignore=pad,f.put=S,invoke=call,ok=back,info=late");
  int readable = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Rng rng(seed);
    std::string unindented, indented;  // The fast reader takes no indented line.
    for (const std::string& line : renamed_lines(rng)) {
      unindented += line + "\n";
      indented += " " + line + "\n";
    }
    const auto fast = read_history(unindented, options), slow = read_history(indented, options);
    ASSERT_EQ(fast.ok(), slow.ok()) << unindented;
    if (!fast) continue;
    ++readable;
    EXPECT_EQ(fast.value().remarks, slow.value().remarks) << unindented;
    ASSERT_EQ(to_jsonl(fast.value().history), to_jsonl(slow.value().history)) << unindented;
  }
  EXPECT_GT(readable, 100);
}

TEST(Mappings, GiveStatusesAndErrorsTheirMeaning) {
  const std::string file =
      "call,return,op,value,rc,err\n1,2,put,1,200,OK\n3,4,put,2,500,busy\n5,6,put,3,500,other\n"
      "7,8,get,0,404,\n9,10,put,4,404,\n11,12,cas,[1 2],412,\n13,14,get,-1,200,\n";
  const std::string mapping = "status=rc,ok=200,absent=404|-1,mismatch=412,fail=busy,info=*";
  EXPECT_EQ(read_mapped(file, mapping),
            "put 1 ok; put 2 fail; put 3 info; get ok nil; put 4 fail; cas [1 2] fail; get ok nil; ");
  EXPECT_EQ(read_ok(file, mapping_of(mapping)).history.operation_extra(5, "error"), Value("precondition-failed"));
  EXPECT_TRUE(holds(read_error(file, mapping_of("status=rc,ok=200")), "--fields status=rc,ok=200,OUTCOME=500"));
  EXPECT_EQ(read_mapped("call,return,op,value,acked\n1,2,put,1,y\n3,4,put,2,n\n", "ok.acked=y"),
            "put 1 ok; put 2 info; ");
}

TEST(Mappings, AMisspeltPathIsRefusedAndAnIdleEntryIsNamed) {
  const std::string file = serial_records({R"("op":"put","q":{"slot":1,"v":2})"});
  EXPECT_TRUE(holds(read_error(file, mapping_of("key=q.slto,value=q.v")), "not used are q.slot (1)"));
  EXPECT_EQ(remark_text(read_ok(file, mapping_of("key=q.slot,value=q.v,fail=Busy")), "unmatched-entries"),
            "nothing matches fail=Busy");
}

TEST(Guesses, FlagsDecideButNotBesideAnError) {
  EXPECT_EQ(read_mapped(serial_records({R"("in":{"type":"put","v":1},"out":{"exists":false,"timed_out":false})",
                                        R"("in":{"type":"put","v":2},"out":{"timed_out":true})",
                                        R"("in":{"type":"get","v":0},"out":{"v":0,"exists":false})",
                                        R"("in":{"type":"get","v":0},"out":{"v":0,"exists":false,"err":"eof"})",
                                        R"("in":{"type":"get","v":0},"out":{"v":1,"exists":true,"term":3})",
                                        R"("in":{"type":"cas","v":0,"from":3,"to":4},"out":{"swapped":false})",
                                        R"("in":{"type":"cas","from":1,"to":4},"out":{"swapped":false,"err":"eof"})"})),
            "put 1 ok; put 2 info; get ok nil; get info; get ok 1; cas [3 4] fail; cas [1 4] info; ");
}

TEST(Guesses, AnErrorMaySayOkOrThatTheKeyIsMissingAndCanBeOverruled) {
  const std::string file =
      "call,return,op,value,error\n1,2,put,1,<nil>\n3,4,get,,key not found: a\n5,6,get,,leader not found\n";
  EXPECT_EQ(read_mapped(file), "put 1 ok; get ok nil; get info; ");
  EXPECT_EQ(read_mapped(file, "fail=*not found*"), "put 1 ok; get fail; get fail; ");
}

TEST(Guesses, AResultIsAnOutcomeOnlyIfNoOperationWroteIt) {
  EXPECT_EQ(read_mapped("call,return,op,value,result\n1,2,put,1,failed\n3,4,put,2,timeout\n5,6,get,,1\n"),
            "put 1 fail; put 2 info; get ok 1; ");
  EXPECT_EQ(read_mapped("call,return,op,value,result\n1,2,put,open,\n3,4,get,,open\n"),
            R"(put "open" ok; get ok "open"; )");
}

TEST(Guesses, MapsThatAreDataStayWhole) {
  EXPECT_EQ(read_mapped(serial_records({R"("input":{"op":"transfer","from":0,"to":1,"amount":2},"output":{"ok":true})",
                                        R"("input":{"op":"read"},"output":{"0":3,"1":null})"})),
            R"(transfer {"amount" 2, "from" 0, "to" 1} ok; read ok {"0" 3, "1" nil}; )");
  for (const std::string map : {R"({"n":1,"v":2})", R"({"pending":true,"status":"new"})"}) {
    const std::string shown = parse_json(map).value().to_string();
    EXPECT_EQ(read_mapped(serial_records({R"("op":"write","value":)" + map, R"("op":"read","output":)" + map})),
              "write " + shown + " ok; read ok " + shown + "; ");
  }
}

TEST(Guesses, FromAndToAreThoseOfACasOnlyIfItHasNoPair) {
  EXPECT_EQ(read_mapped("call,return,op,value,from,to\n1,2,cas,,1,2\n"), "cas [1 2] ok; ");
  EXPECT_EQ(read_mapped("call,return,op,value,from,to\n1,2,cas,[1 2],c1,n1\n"), "cas [1 2] ok; ");
}

TEST(Guesses, AFieldThatFirstAppearsLateIsRead) {
  std::vector<std::string> fields(300, R"("input":{"op":"put","value":1},"output":{})");
  fields.emplace_back(R"("input":{"op":"put","value":2},"output":{"error":"eof"})");
  fields.emplace_back(R"("input":{"op":"get"},"output":{"value":2})");
  EXPECT_TRUE(read_mapped(serial_records(fields)).ends_with("put 1 ok; put 2 info; get ok 2; "));
}

TEST(Guesses, ADoubtfulFileIsRefusedWithAMappingThatReadsIt) {
  const std::vector<std::pair<std::string, std::string>> files{
      {"call,return,op,value,saw\n1,2,put,5,\n3,4,get,,5\n", "put 5 ok; get ok 5; "},
      {serial_records({R"("op":"put","value":5)", R"("op":"get","output":{"body":5,"age":1})"}),
       "put 5 ok; get ok 5; "},
      {"0\t:invoke\t:write\t5\n0\t:ok\t:write\t5\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t{:v 5}\n"
       "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t{:v nil}\n",
       "write 5 ok; read ok 5; read ok nil; "},
      {"0\t:invoke\t:cas\t[7 1 2]\n0\t:ok\t:cas\t[7 1 2]\n0\t:invoke\t:read\t[7 nil]\n0\t:ok\t:read\t[7 1]\n",
       "cas 7 [1 2] ok; read 7 ok 1; "}};
  for (const auto& [file, expected] : files) EXPECT_EQ(read_mapped(file, advised_in(read_error(file))), expected);
  EXPECT_TRUE(holds(read_error("call,return,op,blob\n1,2,write,5\n3,4,read,6\n"), "--fields value=NAME"));
  // A field that writes have, too, is no result.
  EXPECT_EQ(read_mapped("call,return,op,value,tries\n1,2,put,1,1\n3,4,get,,1\n"), "put 1 ok; get ok nil; ");
}

TEST(Accounts, CountFieldsErrorsAndOperationsThatAreNotChecked) {
  const ReadResult read = read_ok(
      "call,return,op,value,status,error,version,zone\n1,2,put,1,ok,,1,eu\n3,4,put,2,fail,full,2,\n"
      "5,6,get,,,eof,,\n7,8,get,,,eof,,\n9,,put,3,,,,\n10,11,put,4,ok,slow,,\n");
  EXPECT_EQ(remark_text(read, "mapping"),
            "read with --fields call=call,return=return,type=status,f=op,value=value,error=error");
  EXPECT_TRUE(holds(remark_text(read, "unread-fields"), ": version (2), zone (1)"));
  EXPECT_TRUE(holds(remark_text(read, "failed-operations"), R"(: put "full" (1))"));
  EXPECT_TRUE(holds(remark_text(read, "unanswered-reads"), R"(: get "eof" (2))"));
  EXPECT_TRUE(holds(remark_text(read, "indeterminate-operations"), ": put (1)"));
  EXPECT_TRUE(holds(remark_text(read, "ignored-errors"), R"(: put "slow" (1))"));
  EXPECT_TRUE(read_ok("{:type :invoke :process 0 :f :read}").remarks.empty());
}

TEST(Times, MayBeBelowZero) {
  for (const char* file :
       {"call,return,op,value\n3,4,get,1\n-9,-1,put,1\n", "call,return,op,value\n-0.25,4,get,1\n-1.5,-0.5,put,1\n",
        "time,type,process,f,value\n-9,invoke,0,put,1\n-1,ok,0,put,1\n2,invoke,1,get,\n3,ok,1,get,1\n"}) {
    const History history = read_ok(file).history;
    ASSERT_EQ(operations_of(history), "put 1 ok; get ok 1; ");
    EXPECT_LT(history.completed(0), history.invoked(1));
    EXPECT_EQ(history.time(0), Instant{});
  }
  EXPECT_EQ(read_mapped("call,return,op,value\n-9,-1,put,1\n3,-1,put,2\n"), "put 1 open; put 2 open; ");
}

}  // namespace
}  // namespace faultline
