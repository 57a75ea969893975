//! A log in one checksummed file, and a state machine in memory with a durable snapshot.
use crate::{option, Command, Types};
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Cursor, Write};
use std::sync::{Arc, Mutex};
use tokio::task::block_in_place;

type Stored<T> = Result<T, StorageError<u64>>;

pub fn hash(value: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn disk<T>(work: impl FnOnce() -> io::Result<T>) -> Stored<T> {
    block_in_place(work).map_err(|e| StorageIOError::write(&e).into())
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
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    Append(Vec<Entry<Types>>),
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
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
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
    fn write(&mut self, record: Record, sync: bool) -> Stored<()> {
        disk(|| self.file.write_all(&record.encode()).and_then(|_| if sync { self.file.sync_data() } else { Ok(()) }))?;
        Ok(self.content.lock().unwrap().take(record))
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: std::ops::RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry<Types>>> {
        Ok(self.content.lock().unwrap().entries.range(range).map(|(_, e)| e.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;
    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }
    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let content = self.content.lock().unwrap();
        let last = content.entries.values().next_back().map(|e| e.log_id);
        Ok(LogState { last_purged_log_id: content.purged, last_log_id: last.or(content.purged) })
    }
    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.write(Record::Vote(*vote), true)
    }
    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.content.lock().unwrap().vote)
    }
    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Stored<()> {
        match option("committed") {
            "off" => Ok(()),
            how => self.write(Record::Committed(id), how == "synced"),
        }
    }
    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(self.content.lock().unwrap().committed)
    }
    async fn append<I: IntoIterator<Item = Entry<Types>>>(&mut self, new: I, done: LogFlushed<Types>) -> Stored<()> {
        self.write(Record::Append(new.into_iter().collect()), true)?;
        Ok(done.log_io_completed(Ok(())))
    }
    async fn truncate(&mut self, since: LogId<u64>) -> Stored<()> {
        self.write(Record::Truncate(since.index), true)
    }
    async fn purge(&mut self, upto: LogId<u64>) -> Stored<()> {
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
        self.file = disk(|| replace("log", &record.encode()))?.into();
        println!("purged the log up to {}", upto.index);
        Ok(self.content.lock().unwrap().take(record))
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    pub applied: Option<LogId<u64>>,
    pub members: StoredMembership<u64, BasicNode>,
    pub data: BTreeMap<String, String>,
}

impl State {
    fn apply(&mut self, entry: Entry<Types>) -> bool {
        self.applied = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Membership(m) => self.members = StoredMembership::new(self.applied, m),
            EntryPayload::Normal(command) => match command {
                Command::Put(key, _, Some(expected)) if self.data.get(&key) != Some(&expected) => return false,
                Command::Put(key, value, _) => drop(self.data.insert(key, value)),
                Command::Append(key, value) => self.data.entry(key).or_default().push_str(&value),
                Command::Delete(key) => drop(self.data.remove(&key)),
            },
        }
        true
    }
    fn snapshot(&self) -> Snapshot<Types> {
        let bytes = serde_json::to_vec(self).unwrap();
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.members.clone(),
            snapshot_id: hash(&bytes),
        };
        Snapshot { meta, snapshot: Box::new(Cursor::new(bytes)) }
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
    fn save(&self, state: &State) -> Stored<()> {
        disk(|| {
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
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let state = self.state.lock().unwrap().clone();
        self.save(&state)?;
        println!("built a snapshot at {:?}", state.applied.index());
        Ok(state.snapshot())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Machine;
    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }
    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        let state = self.state.lock().unwrap();
        Ok((state.applied, state.members.clone()))
    }
    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Stored<Vec<bool>> {
        let mut state = self.state.lock().unwrap();
        Ok(entries.into_iter().map(|e| state.apply(e)).collect())
    }
    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }
    async fn install_snapshot(&mut self, _: &SnapshotMeta<u64, BasicNode>, bytes: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        let state: State =
            serde_json::from_slice(bytes.get_ref()).map_err(|e| StorageIOError::read_snapshot(None, &e))?;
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
    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        let saved = block_in_place(|| self.saved.lock().unwrap().clone());
        Ok(saved.applied.map(|_| saved.snapshot()))
    }
}
