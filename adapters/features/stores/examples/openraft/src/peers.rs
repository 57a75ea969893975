//! Raft's requests as lines of JSON over TCP, one at a time on each connection.
use crate::store::{Snapshot, SnapshotMeta, Vote};
use crate::{Raft, Types};
use openraft::errors::{RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::{BasicNode, RaftNetworkFactory, RaftNetworkV2};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::sync::{Arc, Mutex};
use std::{collections::HashMap, io};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

type Connection = BufReader<TcpStream>;
type Reply<T> = Result<T, RPCError<Types>>;

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
    Snapshot { vote: Vote, meta: SnapshotMeta, data: String },
}

/// The library leaves the encoding of `AppendResult` to its user.
#[derive(Serialize, Deserialize)]
enum Appended {
    Success,
    Conflict,
    HigherVote(Vote),
}

fn appended(result: AppendResult<Types>) -> Appended {
    match result {
        Ok(_) => Appended::Success,
        Err(AppendError::Conflict { .. }) => Appended::Conflict,
        Err(AppendError::HigherVote(vote)) => Appended::HigherVote(vote),
    }
}

async fn send(to: &mut Connection, message: impl Serialize) -> io::Result<()> {
    to.write_all((serde_json::to_string(&message)? + "\n").as_bytes()).await
}

async fn receive<T: DeserializeOwned>(from: &mut Connection) -> io::Result<T> {
    let mut line = String::new();
    from.read_line(&mut line).await?;
    Ok(serde_json::from_str(&line)?)
}

pub async fn serve(raft: Raft, mut peer: Connection) -> io::Result<()> {
    loop {
        match receive(&mut peer).await? {
            Request::Append(r) => send(&mut peer, raft.append_entries(r).await.map(appended)).await?,
            Request::Vote(r) => send(&mut peer, raft.vote(r).await).await?,
            Request::Snapshot { vote, meta, data } => {
                let installed = raft.install_full_snapshot(vote, Snapshot { meta, snapshot: data }).await;
                send(&mut peer, installed.map_err(RaftError::<Types>::Fatal)).await?
            }
        }
    }
}

#[derive(Default)]
pub struct Peers(HashMap<String, Arc<Mutex<Vec<Connection>>>>);

pub struct Peer {
    address: String,
    idle: Arc<Mutex<Vec<Connection>>>,
}

impl RaftNetworkFactory<Types> for Peers {
    type Network = Peer;
    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        let address = node.addr.split('/').next().unwrap().to_string();
        Peer { idle: self.0.entry(address.clone()).or_default().clone(), address }
    }
}

impl Peer {
    /// A cancelled call drops its connection, so that no later call gets its reply.
    async fn exchange<T: DeserializeOwned>(&self, request: Request) -> io::Result<T> {
        let idle = self.idle.lock().unwrap().pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => crate::buffered(TcpStream::connect(&self.address).await?),
        };
        send(&mut connection, request).await?;
        let reply = receive(&mut connection).await?;
        self.idle.lock().unwrap().push(connection);
        Ok(reply)
    }
    async fn call<T: DeserializeOwned>(&self, request: Request, option: RPCOption) -> Reply<T> {
        let reply = tokio::time::timeout(option.soft_ttl(), self.exchange(request)).await;
        let reply: Result<T, RaftError<Types>> = reply.unwrap_or_else(|e| Err(e.into())).map_err(|e| {
            self.idle.lock().unwrap().clear();
            Unreachable::new(&e)
        })?;
        Ok(reply.map_err(|e| Unreachable::new(&e))?)
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = String;
    async fn append_entries(
        &mut self,
        r: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Reply<AppendResult<Types>> {
        let (previous, last) = (r.prev_log_id, r.last_log_id());
        Ok(match self.call(Request::Append(r), option).await? {
            Appended::Success => Ok(last),
            Appended::Conflict => Err(AppendError::Conflict { log_id: previous.unwrap(), hint: None }),
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
    async fn vote(&mut self, r: VoteRequest<Types>, option: RPCOption) -> Reply<VoteResponse<Types>> {
        self.call(Request::Vote(r), option).await
    }
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        Snapshot { meta, snapshot: data }: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            reply = self.call(Request::Snapshot { vote, meta, data }, option) => Ok(reply?),
            closed = cancel => Err(closed.into()),
        }
    }
}
