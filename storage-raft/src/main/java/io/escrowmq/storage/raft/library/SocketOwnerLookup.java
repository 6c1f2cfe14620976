package io.escrowmq.storage.raft.library;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which local account owns the other end of a connection, from Linux's {@code
 * /proc/net/tcp} (proc_net_tcp in the kernel's documentation). On other systems the account is
 * always unknown.
 */
record SocketOwnerLookup(Path proc) {

  private static final Logger log = LoggerFactory.getLogger(SocketOwnerLookup.class);

  private static final String ESTABLISHED = "01";
  private static final String LISTENS = "0A";

  /** Columns of the kernel's table. */
  private static final int LOCAL = 1;

  private static final int REMOTE = 2;
  private static final int STATE = 3;
  private static final int ACCOUNT = 7;

  /** Uses this machine's {@code /proc}. */
  SocketOwnerLookup() {
    this(Path.of("/proc"));
  }

  /** Whether this process's own account owns the other end of an incoming connection. */
  boolean isOwnCaller(InetSocketAddress caller, InetSocketAddress here) {
    return isOwn(line ->
        line[STATE].equals(ESTABLISHED)
            && address(line[LOCAL]).equals(Optional.of(caller))
            && address(line[REMOTE]).equals(Optional.of(here)));
  }

  /** Whether this process's own account listens at the address. */
  boolean isOwnListener(InetSocketAddress there) {
    return isOwn(line ->
        line[STATE].equals(LISTENS)
            && address(line[LOCAL])
                .filter(at ->
                    at.getPort() == there.getPort()
                        && (at.getAddress().isAnyLocalAddress()
                            || at.getAddress().equals(there.getAddress())))
                .isPresent());
  }

  private boolean isOwn(Predicate<String[]> filter) {
    try {
      List<String[]> found = new ArrayList<>();
      for (String table : List.of("tcp", "tcp6")) {
        Path file = proc.resolve("self/net").resolve(table);
        if (Files.exists(file)) {
          Files.readAllLines(file, StandardCharsets.US_ASCII).stream()
              .skip(1)
              .map(line -> line.strip().split("\\s+", -1))
              .filter(line -> line.length > ACCOUNT && filter.test(line))
              .forEach(found::add);
        }
      }
      String own = account();
      return !found.isEmpty() && found.stream().allMatch(line -> line[ACCOUNT].equals(own));
    } catch (IOException e) {
      log.debug("this system does not report the owner of a connection", e);
      return false;
    }
  }

  /** Returns the id of the account under which this process runs. */
  private String account() throws IOException {
    for (String line : Files.readAllLines(proc.resolve("self/status"))) {
      if (line.startsWith("Uid:")) {
        return line.split("\\s+", -1)[2];
      }
    }
    throw new IOException("there is no Uid line in " + proc.resolve("self/status"));
  }

  /** Parses an address in the kernel's format: 32-bit words in native byte order, and a port. */
  private static Optional<InetSocketAddress> address(String text) {
    int colon = text.indexOf(':');
    try {
      byte[] bytes = HexFormat.of().parseHex(text.substring(0, colon));
      ByteBuffer words = ByteBuffer.wrap(bytes);
      ByteBuffer address = ByteBuffer.allocate(bytes.length).order(ByteOrder.nativeOrder());
      while (words.remaining() >= Integer.BYTES) {
        address.putInt(words.getInt());
      }
      return Optional.of( // an IPv4-mapped IPv6 address becomes an IPv4 address
          new InetSocketAddress(
              InetAddress.getByAddress(address.array()),
              Integer.parseInt(text.substring(colon + 1), 16)));
    } catch (UnknownHostException | IllegalArgumentException | IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
