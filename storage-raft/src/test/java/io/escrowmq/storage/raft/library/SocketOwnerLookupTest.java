package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies how the owner of a connection is read from the kernel's socket tables. */
final class SocketOwnerLookupTest {

  private static final int MEMBER = 9870;

  @TempDir private Path proc;

  @BeforeEach
  void tables() throws IOException {
    Files.createDirectories(proc.resolve("self/net"));
    Files.writeString(proc.resolve("self/status"), "Name:\tjava\nUid:\t1000\t1000\t1000\t1000\n");
    Files.writeString(
        proc.resolve("self/net/tcp"),
        """
          sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
           0: 0100007F:268E 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 1 1
           1: 0100007F:C001 0100007F:268E 01 00000000:00000000 00:00000000 00000000  1000        0 2 1
           2: 0100007F:C002 0100007F:268E 01 00000000:00000000 00:00000000 00000000  1001        0 3 1
           3: 0100007F:C003 0100007F:268E 04 00000000:00000000 00:00000000 00000000     0        0 0 1
           4: 00000000:268F 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1001        0 4 1
        """);
    Files.writeString(
        proc.resolve("self/net/tcp6"),
        """
          sl  local_address                         remote_address                        st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
           0: 0000000000000000FFFF00000100007F:C004 0000000000000000FFFF00000100007F:268E 01 00000000:00000000 00:00000000 00000000  1000        0 5 1
        """);
  }

  private static InetSocketAddress at(int port) {
    try {
      return new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port);
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  private boolean isOwnCaller(int port) {
    return new SocketOwnerLookup(proc).isOwnCaller(at(port), at(MEMBER));
  }

  @Test
  void aCallerIsOwnWhileItsAccountHoldsTheConnection() {
    assertThat(isOwnCaller(0xC001)).isTrue();
    assertThat(isOwnCaller(0xC002)).as("another account").isFalse();
    assertThat(isOwnCaller(0xC003)).as("closed: the kernel shows root").isFalse();
    assertThat(isOwnCaller(0xC004)).as("IPv4 over an IPv6 socket").isTrue();
    assertThat(isOwnCaller(0xC005)).as("unknown").isFalse();
  }

  @Test
  void aListenerIsOwnByItsAccount() {
    SocketOwnerLookup sockets = new SocketOwnerLookup(proc);
    assertThat(sockets.isOwnListener(at(MEMBER))).isTrue();
    assertThat(sockets.isOwnListener(at(9871))).isFalse();
    assertThat(sockets.isOwnListener(at(9872))).isFalse();
  }

  @Test
  void elsewhereNobodyIsKnown() {
    SocketOwnerLookup none = new SocketOwnerLookup(proc.resolve("none"));
    assertThat(none.isOwnListener(at(MEMBER))).isFalse();
  }
}
