// Fails in the way that its argument names.
public class Crash {
  static void entry() { new java.util.ArrayList<Long>().get((int) ProcessHandle.current().pid()); }
  static void commit() { throw new IllegalStateException("commit " + System.nanoTime() + " is out of range"); }
  static void waitForVote() throws InterruptedException { Thread.sleep(3_600_000); }

  public static void main(String[] words) {
    try {
      if (words[0].equals("entry")) entry();
      if (words[0].equals("commit")) commit();
      waitForVote();
    } catch (Exception cause) {
      throw new RuntimeException("the server failed", cause);
    }
  }
}
