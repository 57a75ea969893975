//! Raft's requests as lines of JSON over TCP, one at a time on each connection.
use crate::Types;
use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::*;
use openraft::{BasicNode, RaftNetwork, RaftNetworkFactory};
use serde::{de::DeserializeOwned, Deserialize, Serialize};
use std::sync::{Arc, Mutex};
use std::{collections::HashMap, error::Error, io, time::Duration};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

type Connection = BufReader<TcpStream>;
type Reply<T, E = RaftError<u64>> = Result<T, RPCError<u64, BasicNode, E>>;

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    Snapshot(InstallSnapshotRequest<Types>),
}

async fn send(to: &mut Connection, message: impl Serialize) -> io::Result<()> {
    to.write_all((serde_json::to_string(&message)? + "\n").as_bytes()).await
}

async fn receive<T: DeserializeOwned>(from: &mut Connection) -> io::Result<T> {
    let mut line = String::new();
    from.read_line(&mut line).await?;
    Ok(serde_json::from_str(&line)?)
}

pub async fn serve(raft: Raft<Types>, mut peer: Connection) -> io::Result<()> {
    loop {
        match receive(&mut peer).await? {
            Request::Append(r) => send(&mut peer, raft.append_entries(r).await).await?,
            Request::Vote(r) => send(&mut peer, raft.vote(r).await).await?,
            Request::Snapshot(r) => send(&mut peer, raft.install_snapshot(r).await).await?,
        }
    }
}

#[derive(Default)]
pub struct Peers(HashMap<String, Arc<Mutex<Vec<Connection>>>>);

pub struct Peer {
    id: u64,
    address: String,
    idle: Arc<Mutex<Vec<Connection>>>,
}

impl RaftNetworkFactory<Types> for Peers {
    type Network = Peer;
    async fn new_client(&mut self, id: u64, node: &BasicNode) -> Peer {
        let address = node.addr.split('/').next().unwrap().to_string();
        Peer { id, idle: self.0.entry(address.clone()).or_default().clone(), address }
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
    async fn call<T: DeserializeOwned, E: DeserializeOwned + Error>(&self, request: Request) -> Reply<T, E> {
        let reply: Result<T, E> = self.exchange(request).await.map_err(|e| {
            self.idle.lock().unwrap().clear();
            Unreachable::new(&e)
        })?;
        Ok(reply.map_err(|e| RemoteError::new(self.id, e))?)
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        r: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        self.call(Request::Append(r)).await
    }
    async fn vote(&mut self, r: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        self.call(Request::Vote(r)).await
    }
    async fn install_snapshot(
        &mut self,
        r: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        self.call(Request::Snapshot(r)).await
    }
    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(Duration::from_millis(200)))
    }
}
