// One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
use std::io::{self, BufRead, BufReader, Write};
use std::{env, net::TcpStream, time::Duration};

fn connect() -> io::Result<TcpStream> {
    let arguments: Vec<String> = env::args().collect();
    let server = TcpStream::connect((arguments[1].as_str(), arguments[2].parse::<u16>().unwrap()))?;
    server.set_read_timeout(Some(Duration::from_secs(2)))?;
    Ok(server)
}

fn perform(f: &str, key: &str, value: &[&str]) -> String {
    // FILL IN: how your system is asked.
    let request = match f {
        "read" => format!("read {key}\n"),
        "write" => format!("write {key} {}\n", value[0]),
        "cas" => format!("cas {key} {} {}\n", value[0], value[1]),
        _ => return r#""type":"fail","error":"unsupported""#.into(),
    };
    let mut server = match connect() {
        Ok(server) => server,
        Err(error) => return format!(r#""type":"fail","error":"{error}""#), // fail: it certainly was not done, as nothing was sent
    };
    let mut reply = String::new();
    if server.write_all(request.as_bytes()).and_then(|_| BufReader::new(server).read_line(&mut reply)).is_err() {
        reply.clear();
    }
    match reply.split_whitespace().collect::<Vec<_>>()[..] {
        ["ok"] => r#""type":"ok""#.into(),                              // ok: it was done
        ["ok", value] => format!(r#""type":"ok","value":{value}"#),     // a read has a number, or null
        ["no", reason] => format!(r#""type":"fail","error":"{reason}""#), // fail: the server says that it changed nothing
        _ => r#""type":"info","error":"no answer""#.into(),             // info: perhaps it was done, or will be
    }
}

fn main() {
    for line in io::stdin().lock().lines().map(Result::unwrap) {
        // The fields always come in this order: {"id":1,"f":"cas","key":"r0","value":[7,9],…}
        let words: Vec<&str> = line.split(|c| "{}[]:,\"".contains(c)).filter(|word| !word.is_empty()).collect();
        println!(r#"{{"id":{},{}}}"#, words[1], perform(words[3], words[5], &words[7..]));
    }
}
