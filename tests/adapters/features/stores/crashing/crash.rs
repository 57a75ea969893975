// Fails in the way that its argument names.
fn entry(found: Option<u32>) {
    found.unwrap();
}

fn term(found: Option<u32>) {
    found.unwrap();
}

fn commit() {
    panic!("commit {} is out of range", std::process::id());
}

fn main() {
    match std::env::args().nth(1).unwrap().as_str() {
        "entry" => entry(None),
        "term" => term(None),
        _ => std::thread::spawn(commit).join().unwrap(),
    }
}
