//! A replicated key-value store on openraft. Arguments are NAME=VALUE; the data lies in the working directory.
mod peers;
mod store;

use openraft::async_runtime::WatchReceiver;
use openraft::{BasicNode, ChangeMembers, Config, LogIdOptionExt, ReadPolicy, SnapshotPolicy};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt, sync::LazyLock, time::Duration};
use store::{Log, Machine, hash};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

openraft::declare_raft_types!(pub Types: D = Command, R = bool);

type Raft = openraft::Raft<Types, Machine>;
type Outcome<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Command {
    Put(String, String, Option<String>),
    Append(String, String),
    Delete(String),
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

fn option(name: &str) -> &'static str {
    static ARGUMENTS: LazyLock<Vec<String>> = LazyLock::new(|| std::env::args().collect());
    ARGUMENTS.iter().find_map(|a| a.strip_prefix(name)?.strip_prefix('=')).unwrap_or("")
}

fn buffered(stream: TcpStream) -> BufReader<TcpStream> {
    let _ = stream.set_nodelay(true);
    BufReader::new(stream)
}

/// Parses ID=PEER/CLIENT.
fn member(text: &str) -> Outcome<(u64, BasicNode)> {
    let (id, address) = text.split_once('=').ok_or("expected ID=PEER/CLIENT")?;
    Ok((id.parse()?, BasicNode::new(address)))
}

/// 307 and 503 are sent only before anything is proposed. An error becomes 500: the outcome is unknown.
async fn answer(raft: &Raft, machine: &Machine, method: &str, target: &str, body: String) -> Outcome<(u16, String)> {
    let metrics = raft.metrics().borrow_watched().clone();
    let members = metrics.membership_config.membership();
    match target {
        "/status" => {
            let state = machine.state.lock().unwrap();
            let digest = hash((&state.data, state.members.membership().get_joint_config()));
            // openraft may elect several leaders in one term, and orders them by their ids. The pair acts as Raft's term.
            let term = metrics.vote.leader_id.term * 1000 + metrics.vote.leader_id.node_id;
            let status = serde_json::json!({
                "role": metrics.state, "term": term, "applied": state.applied.index().unwrap_or(0),
                "digest": digest, "members": {"voters": members.get_joint_config(), "learners": members.non_write_voter_ids().collect::<Vec<_>>()},
            });
            return Ok((200, status.to_string()));
        }
        "/init" if raft.is_initialized().await? => {}
        "/init" => {
            raft.initialize(option("peers").split(',').map(member).collect::<Outcome<BTreeMap<_, _>>>()?).await?
        }
        "/snapshot" | "/compact" => {
            raft.trigger().snapshot().await?;
            let built = raft
                .wait(Some(Duration::from_secs(1)))
                .metrics(|m| m.snapshot >= metrics.last_applied, "snapshot")
                .await?;
            if let (Some(upto), "/compact") = (built.snapshot, target) {
                raft.trigger().purge_log(upto.index).await?;
            }
        }
        "/elect" => raft.trigger().elect(false).await?,
        _ if !metrics.state.is_leader() => {
            let leader = metrics.current_leader.filter(|id| *id != metrics.id).and_then(|id| members.get_node(&id));
            return Ok(match leader.and_then(|node| node.addr.split_once('/')) {
                Some((_, client)) => (307, format!("http://{client}{target}")),
                None => (503, "no leader".into()),
            });
        }
        "/members/add" => {
            let (id, node) = member(&body)?;
            raft.add_learner(id, node, false).await?;
        }
        "/members/promote" => {
            drop(raft.change_membership(ChangeMembers::AddVoterIds([body.parse()?].into()), false).await?)
        }
        "/members/remove" => {
            let id = body.parse()?;
            let voter = members.voter_ids().any(|v| v == id);
            let change = if voter { ChangeMembers::RemoveVoters } else { ChangeMembers::RemoveNodes };
            raft.change_membership(change([id].into()), false).await?;
        }
        _ => {
            let mut parts = target.strip_prefix("/kv/").ok_or("no such path")?.split("?expect=").map(String::from);
            let key = parts.next().unwrap_or_default();
            let command = match method {
                "PUT" => Command::Put(key, body, parts.next()),
                "POST" => Command::Append(key, body),
                "DELETE" => Command::Delete(key),
                _ => {
                    raft.ensure_linearizable(ReadPolicy::ReadIndex).await?;
                    return Ok(machine
                        .state
                        .lock()
                        .unwrap()
                        .data
                        .get(&key)
                        .map_or((404, String::new()), |v| (200, v.clone())));
                }
            };
            if !raft.client_write(command).await?.data {
                return Ok((409, String::new()));
            }
        }
    }
    Ok((200, String::new()))
}

async fn serve(raft: Raft, machine: Machine, mut client: BufReader<TcpStream>) -> Outcome<()> {
    loop {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if client.read_line(&mut head).await? == 0 {
                return Ok(());
            }
        }
        let length = head.to_lowercase().lines().find_map(|l| l.strip_prefix("content-length:")?.trim().parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        client.read_exact(&mut body).await?;
        let [method, target, ..] = head.split(' ').collect::<Vec<_>>()[..] else { return Ok(()) };
        let work = tokio::time::timeout(
            Duration::from_secs(5),
            answer(&raft, &machine, method, target, String::from_utf8(body)?),
        );
        let (status, text) = work.await.unwrap_or_else(|e| Err(e.into())).unwrap_or_else(|e| (500, e.to_string()));
        let location = if status == 307 { format!("Location: {text}\r\n") } else { String::new() };
        client
            .write_all(
                format!("HTTP/1.1 {status} -\r\n{location}Content-Length: {}\r\n\r\n{text}", text.len()).as_bytes(),
            )
            .await?;
    }
}

#[tokio::main(worker_threads = 2)]
async fn main() -> Outcome<()> {
    let level: tracing_subscriber::filter::LevelFilter = option("log").parse()?;
    tracing_subscriber::fmt().with_max_level(level).init();
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 300,
        election_timeout_max: 500,
        install_snapshot_timeout: 1000,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(option("snapshot-every").parse()?),
        max_in_snapshot_log_to_keep: option("keep").parse()?,
        max_payload_entries: option("batch").parse()?,
        ..Config::default()
    };
    let machine = Machine::open()?;
    let log = Log::open(machine.clone())?;
    let raft =
        Raft::new(option("id").parse()?, config.validate()?.into(), peers::Peers::default(), log, machine.clone())
            .await?;
    raft.is_initialized().await?; // from here on the metrics show the stored term
    let (peers, clients) = (TcpListener::bind(option("peer")).await?, TcpListener::bind(option("client")).await?);
    let mut changes = raft.server_metrics();
    loop {
        tokio::select! {
            new = peers.accept() => drop(tokio::spawn(peers::serve(raft.clone(), buffered(new?.0)))),
            new = clients.accept() => drop(tokio::spawn(serve(raft.clone(), machine.clone(), buffered(new?.0)))),
            running = changes.changed() => {
                running.map_err(|_| format!("Raft has stopped: {:?}", raft.metrics().borrow_watched().running_state))?;
                let now = changes.borrow_watched();
                println!("{:?} with vote {}, voters {:?}", now.state, now.vote, now.membership_config.membership().get_joint_config());
            }
        }
    }
}
