// One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
import module java.base;

public class Client {
    static InetSocketAddress address;

    static Socket connect() throws IOException {
        Socket server = new Socket();
        server.connect(address, 2000);
        server.setSoTimeout(2000);
        return server;
    }

    static String perform(String f, String key, String value, String second) {
        String request = switch (f) { // FILL IN: how your system is asked.
            case "read" -> "read " + key;
            case "write" -> "write " + key + " " + value;
            case "cas" -> "cas " + key + " " + value + " " + second;
            default -> null;
        };
        if (request == null) return "'type':'fail','error':'unsupported'";
        String reply = null;
        try (Socket server = connect()) {
            reply = "";
            server.getOutputStream().write((request + "\n").getBytes());
            reply = new String(server.getInputStream().readAllBytes()).trim();
        } catch (IOException error) {
            if (reply == null) return "'type':'fail','error':'no connection'"; // fail: it certainly was not done, as nothing was sent
        }
        if (reply.equals("ok")) return "'type':'ok'"; // ok: it was done
        if (reply.startsWith("ok ")) return "'type':'ok','value':" + reply.substring(3); // a read has a number, or null
        if (reply.startsWith("no ")) return "'type':'fail','error':'" + reply.substring(3) + "'"; // fail: the server changed nothing
        return "'type':'info','error':'no answer'"; // info: perhaps it was done, or will be
    }

    void main(String[] arguments) {
        address = new InetSocketAddress(arguments[0], Integer.parseInt(arguments[1]));
        for (String line; (line = IO.readln()) != null; ) {
            // The fields always come in this order: {"id":1,"f":"cas","key":"r0","value":[7,9],...}
            String[] words = line.split("[{}\\[\\]:,\"]+");
            IO.println(("{'id':" + words[2] + "," + perform(words[4], words[6], words[8], words[9]) + "}").replace('\'', '"'));
        }
    }
}
