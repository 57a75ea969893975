package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// Disk is the data directory.
type Disk interface {
	Read(name string) ([]byte, error)
	Create(name string) (File, error)
	Rename(from, to string) error
	SyncDir() error
}

type File interface {
	io.WriteCloser
	Sync() error
}

type osDisk string

func (d osDisk) path(name string) string          { return filepath.Join(string(d), name) }
func (d osDisk) Read(name string) ([]byte, error) { return os.ReadFile(d.path(name)) }
func (d osDisk) Create(name string) (File, error) { return os.Create(d.path(name)) }
func (d osDisk) Rename(from, to string) error     { return os.Rename(d.path(from), d.path(to)) }
func (d osDisk) SyncDir() error {
	f, err := os.Open(string(d))
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}

// Every file consists of lines of the form "CRC32 JSON".
func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(b), b)
}

func decode(line []byte, v any) bool {
	if len(line) < 11 || line[len(line)-1] != '\n' {
		return false
	}
	body := line[9 : len(line)-1]
	sum, err := strconv.ParseUint(string(line[:8]), 16, 32)
	return err == nil && uint32(sum) == crc32.ChecksumIEEE(body) && json.Unmarshal(body, v) == nil
}

type Entry struct {
	Index   int      `json:"i"`
	Term    int      `json:"t"`
	Command *Command `json:"c,omitempty"`
	Config  *Config  `json:"m,omitempty"`
}

// A record is a line of the file "wal". The first names the last entry that was
// dropped. A record whose index is taken replaces that entry and all after it.
type record struct {
	Entry
	Synced int `json:"s,omitempty"` // bytes of the file that were durable before this was written
}

type hardState struct{ Term, Vote int }

// Store holds the files and the log. The node's lock protects it.
type Store struct {
	disk Disk
	exit func(string)

	base    Entry // the last entry dropped by compaction
	entries []Entry
	durable int // the last index known to be on disk

	wal          File
	size, synced int
	generation   int           // changes when entries are replaced or the file is
	fsyncing     chan struct{} // one fsync at a time, so that no error is missed
}

func (s *Store) must(err error) {
	if err != nil {
		s.exit("disk error, exiting: " + err.Error())
	}
}

func (s *Store) read(name string) []byte {
	b, err := s.disk.Read(name)
	if !errors.Is(err, os.ErrNotExist) {
		s.must(err)
	}
	return b
}

func (s *Store) load(name string, v any) []byte {
	b := s.read(name)
	if b != nil && !decode(b, v) {
		s.exit("bad checksum in " + name)
	}
	return b
}

// replace swaps a file's content atomically, and leaves it open at its end.
func (s *Store) replace(name string, content []byte) File {
	f, err := s.disk.Create(name + ".tmp")
	s.must(err)
	_, err = f.Write(content)
	s.must(err)
	if mistake != "unsynced-snapshot" || name != "snapshot" || s.wal == nil {
		s.must(f.Sync())
	}
	s.must(s.disk.Rename(name+".tmp", name))
	s.must(s.disk.SyncDir())
	return f
}

func (s *Store) save(name string, content []byte) { s.must(s.replace(name, content).Close()) }

// replay reads the log up to a torn tail.
func (s *Store) replay() {
	offset, torn := 0, false
	for line := range bytes.Lines(s.read("wal")) {
		var r record
		ok := decode(line, &r)
		switch {
		case !ok && offset == 0, ok && torn && r.Synced > offset:
			s.exit(fmt.Sprintf("bad checksum in wal at byte %d", offset))
		case !ok || torn:
			torn = true
			continue
		case offset == 0:
			s.base = r.Entry
		default:
			s.put(r.Entry)
		}
		offset += len(line)
	}
}

func (s *Store) last() int     { return s.base.Index + len(s.entries) }
func (s *Store) lastTerm() int { return s.at(s.last()).Term }

func (s *Store) at(i int) Entry {
	if i < s.base.Index || i > s.last() {
		s.exit(fmt.Sprintf("index %d is outside the log [%d, %d]", i, s.base.Index, s.last()))
	}
	if i == s.base.Index {
		return s.base
	}
	return s.entries[i-s.base.Index-1]
}

func (s *Store) has(index, term int) bool {
	return index >= s.base.Index && index <= s.last() && s.at(index).Term == term
}

// after returns a copy of at most limit entries that follow index.
func (s *Store) after(index, limit int) []Entry {
	rest := s.entries[index-s.base.Index:]
	return slices.Clone(rest[:min(limit, len(rest))])
}

func (s *Store) put(e Entry) {
	if e.Index <= s.base.Index || e.Index > s.last()+1 {
		s.exit(fmt.Sprintf("entry %d does not fit the log [%d, %d]", e.Index, s.base.Index, s.last()))
	}
	if e.Index <= s.last() {
		if mistake != "kept-sync-index" {
			s.durable = min(s.durable, e.Index-1)
		}
		s.generation++
	}
	s.entries = append(s.entries[:e.Index-s.base.Index-1], e)
}

// write adds entries without waiting for the disk.
func (s *Store) write(entries ...Entry) {
	var b []byte
	for _, e := range entries {
		s.put(e)
		b = append(b, encode(record{e, s.synced})...)
	}
	if _, err := s.wal.Write(b); mistake != "ignored-write-error" {
		s.must(err)
	}
	s.size += len(b)
}

// fsync needs no lock. A file that was closed meanwhile has been rewritten.
func (s *Store) fsync(f File) {
	s.fsyncing <- struct{}{}
	defer func() { <-s.fsyncing }()
	if err := f.Sync(); !errors.Is(err, os.ErrClosed) {
		s.must(err)
	}
}

func (s *Store) sync() {
	if s.durable < s.last() {
		s.fsync(s.wal)
		s.durable, s.synced = s.last(), s.size
	}
}

// reopen appends to the log as it is, for the mistake torn-tail.
func (s *Store) reopen(snapshot int) bool {
	if s.last() < snapshot {
		return false
	}
	f, err := os.OpenFile(s.disk.(osDisk).path("wal"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	s.must(f.Sync())
	s.wal, s.durable = f, s.last()
	return true
}

// rebase writes a new log that begins after the given entry. What follows that
// entry is kept only if the log has it.
func (s *Store) rebase(index, term int) {
	var rest []Entry
	if s.has(index, term) {
		rest = s.after(index, len(s.entries))
	}
	s.base, s.entries = Entry{Index: index, Term: term}, rest
	b := encode(record{Entry: s.base})
	for _, e := range rest {
		b = append(b, encode(record{e, len(b)})...)
	}
	f := s.replace("wal", b)
	if s.wal != nil {
		s.must(s.wal.Close())
	}
	s.wal, s.size, s.synced, s.durable = f, len(b), len(b), s.last()
	s.generation++
}
