"""Model programs that are shared libraries: one in C with planted mistakes, and the Go starter."""
import json

from as_a_user import AsAUser
from model_program_test import events, random_register_history
from toolchains import go_caches

# A register of small numbers. A state's number is its value, and 100 stands for null.
REGISTER = r'''
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NIL = 100 };
static struct { char f; uint32_t from, to; } calls[1000];
static uint32_t count, is_verifying;
static char text[200];

static uint32_t number(const char *json) { return *json == 'n' ? NIL : (uint32_t)atoi(json); }

uint32_t faultline_model_version(void) { return 1; }
uint32_t faultline_model_reset(uint32_t verifies) { is_verifying = verifies; return NIL; }
void faultline_model_preview(void *operations, uint32_t length) {}
void faultline_model_forget(uint32_t state) {}

const char *faultline_model_state(uint32_t state) {
  sprintf(text, state == NIL ? "null" : "%u", state);
  return text;
}

const char *faultline_model_ask(const char *line) {
  const char *state = strstr(line, "\"state\":");
  const int id = atoi(line + strlen("{\"id\":"));
  if (state == NULL) {
    sprintf(text, "{\"id\":%d,\"state\":null,\"operations\":{\"read\":\"read\",\"write\":\"write\",\"cas\":\"write\"}}", id);
  } else if (strstr(line, "\"read\"") != NULL) {
    sprintf(text, "{\"id\":%d,\"result\":%s", id, state + strlen("\"state\":"));
  } else {
    sprintf(text, "{\"id\":%d,\"refused\":\"the value differs\"}", id);
  }
  return text;
}

void faultline_model_add(const char *f, const char *value, const char *result) {
  calls[count].f = *f;
  if (*f == 'c') sscanf(value, "[%u,%u]", &calls[count].from, &calls[count].to);
  if (*f == 'w') calls[count].to = number(value);
  if (*f == 'r') calls[count].from = calls[count].to = number(result);
  ++count;
}

uint32_t faultline_model_step(uint32_t state, uint32_t call, uint32_t merges) {
  /* MISTAKE */
  return calls[call].f == 'w' || calls[call].from == state ? calls[call].to : UINT32_MAX;
}
'''
GO_MODEL = '''package main

import "math/rand"

type (TYPES)

var operations = map[string]string{"read": "read", "write": "write"}

const wantsPreview = false

func initial() (zero State)                                { return zero }
func step(state State, call *Call) (State, Result, string) { STEP }
func preview([]Listed) []int                               { return nil }
func merge(state State) State                              { return state }
func propose(*rand.Rand, int64) (f string, value Value)    { return "read", value }
'''
CHECK = 'faultline check h.jsonl --model-program model.so'


class ModelLibrary(AsAUser):
    def setUp(self):
        super().setUp()
        self.write('h.jsonl', events(('write', 1, 1), ('read', None, 1)))

    def build(self, old='', new=''):
        self.write('model.c', REGISTER.replace(old, new) if old else REGISTER)
        self.sh('cc -shared -fPIC -o model.so model.c')

    def build_go(self):
        self.environment |= go_caches()
        self.sh('cd kv; go build -buildmode=c-shared -o model.so model.go model_protocol.go model_library.go')

    def agrees_with_the_built_in_register(self, library):
        for seed in range(20):
            self.write(f'random/{seed}.jsonl', random_register_history(seed))
        own, built_in = (json.loads(self.sh(f'faultline check random/* --json {model}', 1))
                         for model in (f'--model-program {library}', '--model cas-register'))
        self.assertEqual([one['verdict'] for one in own], [one['verdict'] for one in built_in])
        self.assertEqual({one['verdict'] for one in own}, {'valid', 'invalid'})
        self.assertTrue(all(one['certificate_verified'] for one in own))

    def test_it_agrees_with_the_built_in_register(self):
        self.build()
        self.agrees_with_the_built_in_register('model.so')

    def test_a_violation_has_the_words_of_the_model_its_key_and_a_certificate(self):
        self.build()
        key = {'shard': [1.5, True, None], 'name': 'é'}
        lines = events(('write', 1, 1), ('read', None, 2)).splitlines()
        self.write('h.jsonl', ''.join(json.dumps(json.loads(line) | {'key': key}) + '\n' for line in lines))
        self.expect(f'{CHECK} --certificate c.json', 1, 'returned 2, but the model returns 1 in the state 1')
        self.assertEqual(json.loads(self.read('c.json'))['keys'][0]['key'], {'map': sorted(map(list, key.items()))})
        self.expect('faultline verify h.jsonl c.json --model-program model.so', 0, 'confirmed')

    def test_a_model_that_crashes_or_exits_gives_exit_code_3_and_no_verdict(self):
        for mistake, message in {
            'raise(SIGSEGV);': 'was killed by signal 11',
            'puts("all is well"); exit(0);': 'exited with status 0 .*all is well',
            '_exit(1);': 'exited with status 1',
            'if (is_verifying) return UINT32_MAX;': 'answered one request in two ways|is withdrawn',
            "if (calls[call].f == 'r') return 7;": 'declares read as a read, but that changed the state',
        }.items():
            self.build('/* MISTAKE */', mistake)
            self.expect(f'{CHECK} --certificate c.json', 3, message)
            self.assertNotIn('inearizable', self.said)
            self.assertFalse((self.folder / 'c.json').exists())

    def test_a_file_that_is_no_such_library_is_refused_with_the_cause(self):
        self.expect(CHECK, 3, 'cannot be loaded: .*model.so.*No such file')
        self.build('version(void) { return 1', 'version(void) { return 2')
        self.expect(CHECK, 3, 'has version 2 of the interface, and this release has 1')
        self.build('faultline_model_forget', 'forget')
        self.expect(CHECK, 3, 'lacks the function faultline_model_forget')

    def test_a_model_that_hangs_does_not_outlast_the_time_limit(self):
        self.build('/* MISTAKE */', 'pause();')
        self.expect(f'{CHECK} --time-limit 1s', 2, 'waited for the model program')

    def test_slow_a_model_that_hangs_gives_an_error(self):
        self.build('/* MISTAKE */', 'pause();')
        self.expect(CHECK, 3, 'did not answer within 10 s')

    def test_slow_the_go_starter_agrees_with_the_built_in_register_with_and_without_a_preview(self):
        self.sh('faultline init kv --model go')
        self.build_go()
        self.agrees_with_the_built_in_register('kv/model.so')
        self.edit('kv/model.go', 'wantsPreview = false', 'wantsPreview = true')
        self.build_go()
        self.agrees_with_the_built_in_register('kv/model.so')

    def test_slow_a_run_keeps_its_history_when_the_go_model_panics(self):
        self.sh('faultline init kv --model go')
        options = '--system kv --model-program kv/model.so --concurrency 3 --nemesis none'
        self.build_go()
        self.assertEqual(self.valid(options, 1)['model'], 'program')
        self.edit('kv/model_library.go', 'before, call := ', 'panic("no more steps")\n\tbefore, call := ')
        self.build_go()
        self.expect(f'faultline run {options} --rate 100/s --time-limit 1s', 3, 'panic: no more steps')
        self.expect('faultline check runs/latest/history.jsonl --model cas-register', 0, 'Linearizable')

    def go_model(self, types, step):
        """The starter with a model of the operations `read` and `write`, which begins with the zero value."""
        if not (self.folder / 'kv').exists():
            self.sh('faultline init kv --model go')
        self.write('kv/model.go', GO_MODEL.replace('TYPES', types).replace('STEP', step))
        self.build_go()

    def expect_both_ways(self, operations, code, message):
        self.write('h.jsonl', events(*operations))
        for command in 'kv/model.so', '"go run kv/model.go kv/model_protocol.go"':
            self.expect(f'faultline check h.jsonl --model-program {command}', code, message)

    def test_slow_the_go_starter_compares_results_as_json_both_ways(self):
        self.go_model('State = int; Value = int; Result = int', 'if call.F == "write" { state = call.Value }; return state, state, ""')
        self.expect_both_ways([('write', 0, 0), ('read', None, None)], 1, 'returned nil, but the model returns 0')
        self.go_model('State = float64; Value = float64; Result = struct { N float64; L []int `json:",omitempty"` }',
                      'if call.F == "write" { state = call.Value }; return state, Result{state, []int{}}, ""')
        self.expect_both_ways([step for n in (2.0, 1e-05, 1e16) for step in (('write', n, n), ('read', None, {'N': n}))], 0, 'Linearizable')
        self.expect_both_ways([('write', 2.0, 2.0), ('read', None, {'N': 2.5})], 1, 'Not linearizable')

    def test_slow_the_go_starter_catches_a_step_that_changes_its_arguments_and_a_field_that_json_loses(self):
        self.write('h.jsonl', events(('write', [1], [1]), ('write', [2], [2]), ('read', None, [2])))
        lists = 'State = []int; Value = []int; Result = []int'
        for types, step, message in (
            (lists, 'if call.F == "read" { return state, state, "" }; return append(state[:0], call.Value...), nil, ""', 'changed a state'),
            (lists, 'if call.F == "write" { state, call.Value = call.Value, nil }; return state, state, ""', 'changed the value'),
            ('State = struct { n int }; Value = []int; Result = []int', 'return state, nil, ""', 'a field that JSON would lose'),
        ):
            self.go_model(types, step)
            self.expect('faultline check h.jsonl --model-program kv/model.so', 3, message)
