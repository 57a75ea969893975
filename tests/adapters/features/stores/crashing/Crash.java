// Fails in the way that its argument names.
public class Crash {
  static void entry() { new java.util.ArrayList<Long>().get((int) ProcessHandle.current().pid()); }
  static void commit() { throw new IllegalStateException("commit " + System.nanoTime() + " is out of range"); }
  static void vote() { throw new IllegalStateException("commit " + System.nanoTime() + " is out of range"); }
  static void waitForAppend() { new java.util.concurrent.Semaphore(0).acquireUninterruptibly(); }
  static void waitForVote() throws InterruptedException { Thread.sleep(3_600_000); }

  public static void main(String[] words) {
    try {
      if (words[0].equals("entry")) entry();
      if (words[0].equals("commit")) commit();
      if (words[0].equals("virtual")) {
        Thread.startVirtualThread(Crash::vote).join();
        System.exit(1);
      }
      Thread.startVirtualThread(Crash::waitForAppend);
      waitForVote();
    } catch (Exception cause) {
      throw new RuntimeException("the server failed", cause);
    }
  }
}
