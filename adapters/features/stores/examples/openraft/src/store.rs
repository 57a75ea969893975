//! A log in one checksummed file, and a state machine in memory with a durable snapshot.
use crate::{Command, Types, option};
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{EntryPayload, LogIdOptionExt, LogState, RaftLogReader, RaftSnapshotBuilder};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::sync::{Arc, Mutex};
use tokio::task::block_in_place;

type Entry = EntryOf<Types>;
type LogId = LogIdOf<Types>;
type Members = StoredMembershipOf<Types>;
pub type Snapshot = SnapshotOf<Types, String>;
pub type SnapshotMeta = SnapshotMetaOf<Types>;
pub type Vote = VoteOf<Types>;

pub fn hash(value: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn read(name: &str) -> io::Result<Vec<u8>> {
    fs::read(name).or_else(|e| if e.kind() == io::ErrorKind::NotFound { Ok(vec![]) } else { Err(e) })
}

fn replace(name: &str, bytes: &[u8]) -> io::Result<File> {
    let temporary = format!("{name}.tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(temporary, name)?;
    File::open(".")?.sync_all()?;
    Ok(file)
}

#[derive(Serialize, Deserialize)]
enum Record {
    All(Content),
    Vote(Vote),
    Committed(Option<LogId>),
    Append(Vec<Entry>),
    Truncate(u64),
}

impl Record {
    fn encode(&self) -> Vec<u8> {
        let json = serde_json::to_string(self).unwrap();
        format!("{}{json}\n", hash(json.as_bytes())).into_bytes()
    }
    fn decode(line: &[u8]) -> Option<Record> {
        let (sum, json) = line.split_at_checked(16)?;
        (hash(json).as_bytes() == sum).then(|| serde_json::from_slice(json).unwrap())
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Content {
    vote: Option<Vote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    entries: BTreeMap<u64, Entry>,
}

impl Content {
    fn take(&mut self, record: Record) {
        match record {
            Record::All(all) => *self = all,
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(id) => self.committed = id,
            Record::Append(new) => self.entries.extend(new.into_iter().map(|e| (e.log_id.index, e))),
            Record::Truncate(since) => drop(self.entries.split_off(&since)),
        }
    }
}

#[derive(Clone)]
pub struct Log {
    content: Arc<Mutex<Content>>,
    file: Arc<File>,
    machine: Machine,
}

impl Log {
    pub fn open(machine: Machine) -> io::Result<Log> {
        let mut content = Content::default();
        read("log")?.split(|b| *b == b'\n').map_while(Record::decode).for_each(|r| content.take(r));
        let file = replace("log", &Record::All(content.clone()).encode())?; // drops a torn tail
        Ok(Log { content: Arc::new(Mutex::new(content)), file: file.into(), machine })
    }
    fn write(&mut self, record: Record, sync: bool) -> io::Result<()> {
        block_in_place(|| {
            self.file.write_all(&record.encode()).and_then(|_| if sync { self.file.sync_data() } else { Ok(()) })
        })?;
        Ok(self.content.lock().unwrap().take(record))
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: std::ops::RangeBounds<u64>>(&mut self, range: R) -> io::Result<Vec<Entry>> {
        Ok(self.content.lock().unwrap().entries.range(range).map(|(_, e)| e.clone()).collect())
    }
    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.content.lock().unwrap().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;
    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }
    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let content = self.content.lock().unwrap();
        let last = content.entries.values().next_back().map(|e| e.log_id);
        Ok(LogState { last_purged_log_id: content.purged, last_log_id: last.or(content.purged) })
    }
    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.write(Record::Vote(*vote), true)
    }
    async fn save_committed(&mut self, id: Option<LogId>) -> io::Result<()> {
        match option("committed") {
            "off" => Ok(()),
            how => self.write(Record::Committed(id), how == "synced"),
        }
    }
    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.content.lock().unwrap().committed)
    }
    async fn append<I: IntoIterator<Item = Entry>>(&mut self, new: I, done: IOFlushed<Types>) -> io::Result<()> {
        self.write(Record::Append(new.into_iter().collect()), true)?;
        Ok(done.io_completed(Ok(())))
    }
    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.write(Record::Truncate(last.next_index()), true)
    }
    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        // The library may ask for this while the snapshot that covers the entries is still being installed.
        while option("purge") == "after-snapshot"
            && block_in_place(|| self.machine.saved.lock().unwrap().applied) < Some(upto)
        {
            tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        }
        let mut content = self.content.lock().unwrap().clone();
        content.entries = content.entries.split_off(&(upto.index + 1));
        content.purged = Some(upto);
        let record = Record::All(content);
        self.file = block_in_place(|| replace("log", &record.encode()))?.into();
        println!("purged the log up to {}", upto.index);
        Ok(self.content.lock().unwrap().take(record))
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    pub applied: Option<LogId>,
    pub members: Members,
    pub data: BTreeMap<String, String>,
}

impl State {
    fn apply(&mut self, entry: Entry) -> bool {
        self.applied = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Membership(m) => self.members = Members::new(self.applied, m),
            EntryPayload::Normal(command) => match command {
                Command::Put(key, _, Some(expected)) if self.data.get(&key) != Some(&expected) => return false,
                Command::Put(key, value, _) => drop(self.data.insert(key, value)),
                Command::Append(key, value) => self.data.entry(key).or_default().push_str(&value),
                Command::Delete(key) => drop(self.data.remove(&key)),
            },
        }
        true
    }
    fn snapshot(&self) -> Snapshot {
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership: self.members.clone() };
        Snapshot { meta, snapshot: serde_json::to_string(self).unwrap() }
    }
}

#[derive(Clone, Default)]
pub struct Machine {
    pub state: Arc<Mutex<State>>,
    saved: Arc<Mutex<State>>,
}

impl Machine {
    pub fn open() -> io::Result<Machine> {
        let bytes = read("snapshot")?;
        let state: State = if bytes.is_empty() { State::default() } else { serde_json::from_slice(&bytes)? };
        Ok(Machine { state: Arc::new(Mutex::new(state.clone())), saved: Arc::new(Mutex::new(state)) })
    }
    /// Building and installing can overlap: the older snapshot never replaces the newer.
    fn save(&self, state: &State) -> io::Result<()> {
        block_in_place(|| {
            let mut saved = self.saved.lock().unwrap();
            if state.applied > saved.applied {
                replace("snapshot", &serde_json::to_vec(state)?)?;
                *saved = state.clone();
            }
            Ok(())
        })
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = String;
    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let state = self.state.lock().unwrap().clone();
        self.save(&state)?;
        println!("built a snapshot at {:?}", state.applied.index());
        Ok(state.snapshot())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = String;
    type SnapshotBuilder = Machine;
    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }
    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Members)> {
        let state = self.state.lock().unwrap();
        Ok((state.applied, state.members.clone()))
    }
    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let is_done = self.state.lock().unwrap().apply(entry);
            if let Some(responder) = responder {
                responder.send(is_done);
            }
        }
        Ok(())
    }
    async fn install_snapshot(&mut self, _: &SnapshotMeta, json: String) -> io::Result<()> {
        let state: State = serde_json::from_str(&json)?;
        println!("installing a snapshot at {:?}", state.applied.index());
        self.save(&state).inspect_err(|error| {
            // The library cannot stop on this error while its call of `purge` waits for the snapshot.
            if option("purge") == "after-snapshot" {
                eprintln!("Error: {error}");
                std::process::exit(1)
            }
        })?;
        Ok(*self.state.lock().unwrap() = state)
    }
    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let saved = block_in_place(|| self.saved.lock().unwrap().clone());
        Ok(saved.applied.map(|_| saved.snapshot()))
    }
}
