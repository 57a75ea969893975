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

struct Log(Vec<u8>);

// Both fail in the same method of the standard library.
impl Log {
    fn read_header(&self) {
        [0; 8].copy_from_slice(&self.0);
    }
    fn read_snapshot(&self) {
        [0; 16].copy_from_slice(&self.0);
    }
}

struct Node<F>(F);

impl<F: Fn() -> Option<u32>> Node<F> {
    fn vote(&self) {
        self.0().unwrap();
    }
    fn apply(&self) {
        self.0().unwrap();
    }
}

fn main() {
    match std::env::args().nth(1).unwrap().as_str() {
        "entry" => entry(None),
        "term" => term(None),
        "header" => Log(vec![1; 3]).read_header(),
        "snapshot" => Log(vec![1; 3]).read_snapshot(),
        "vote" => Node(|| None).vote(),
        "apply" => Node(|| None).apply(),
        _ => std::thread::spawn(commit).join().unwrap(),
    }
}
