// Fails in the way that its argument names.
function entry(log) { return log.last; }
function term(log) { return log.last; }
function commit() { throw new RangeError(`commit ${process.pid} is out of range`); }

async function wrapped() {
  try {
    commit();
  } catch (cause) {
    throw new Error('the server failed', { cause });
  }
}

const fail = { entry, term, wrapped }[process.argv[2]];
fail();
