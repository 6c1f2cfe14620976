package io.escrowmq.tables.internal;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The cluster that an outbox, a journal or an inbox belongs to, and the rule for other clusters. A
 * table stores its owner as the text {@code CLUSTER@ADDRESS}.
 *
 * @param cluster the cluster's id; empty if the server has none or has not answered
 * @param address {@code HOST:PORT} with a hash of the host's name for a server on localhost, {@code
 *     test} for a test's server, and otherwise a hash; empty after an operator's move
 */
public record TableOwner(String cluster, String address) {
  /** The owner of a table that no process has claimed. */
  public static final TableOwner NONE = new TableOwner("", "");

  /** Followed by a server's address: the system property that {@code EscrowServer} sets. */
  public static final String TEST_SERVER_PROPERTY = "escrowmq-test-server.";

  /** Begins the id of a cluster whose store has declared itself disposable. */
  private static final String DISPOSABLE_PREFIX = "dedededede";

  private static final String TEST = "test";
  private static final Pattern LOCALHOST =
      Pattern.compile("(?:localhost|127\\.0\\.0\\.1):(\\d{1,5})");
  private static final int PROBE_TIMEOUT_MS = 3_000;

  /** The relation of a process to a table. */
  public enum Verdict {
    /** The table is unclaimed, or belongs to the process's cluster. */
    OWN,
    /**
     * The cluster has replaced the owner. It may take the table unless the owner's processes run.
     */
    REPLACED,
    /** The cluster may take the table if the owner's processes have stopped and no row waits. */
    ABANDONED,
    /** The process's server has no id, and another address than the owner. */
    UNKNOWN,
    FOREIGN
  }

  /** Reads any stored text. */
  public static TableOwner parse(String text) {
    int at = text.lastIndexOf('@');
    return at < 0
        ? new TableOwner(text, "")
        : new TableOwner(text.substring(0, at), text.substring(at + 1));
  }

  /** Returns the owner that a client with these name servers records, without its id. */
  public static TableOwner reachedAt(List<String> servers) {
    List<String> sorted = servers.stream().sorted().toList();
    if (sorted.stream().anyMatch(it -> Boolean.getBoolean(TEST_SERVER_PROPERTY + it))) {
      return new TableOwner("", TEST);
    }
    Matcher local = LOCALHOST.matcher(String.join(";", sorted));
    return new TableOwner(
        "",
        local.lookingAt()
            ? LocalHost.PREFIX + local.group(1)
            : JournalKeys.hash(sorted.toArray(String[]::new)));
  }

  public TableOwner withCluster(String id) {
    return new TableOwner(id, address);
  }

  public String text() {
    return cluster + "@" + address;
  }

  public boolean isTest() {
    return address.equals(TEST);
  }

  /** Whether the cluster is a server with {@code --dev}, or a test's server. */
  public boolean isDisposable() {
    return isTest() || cluster.startsWith(DISPOSABLE_PREFIX);
  }

  public boolean hasAddressOf(TableOwner other) {
    return !address.isEmpty() && !isTest() && address.equals(other.address);
  }

  /** Whether only the id of this process's cluster can show that the table is its own. */
  public boolean needsIdFor(TableOwner recorded) {
    return !recorded.cluster.isEmpty() && !hasAddressOf(recorded);
  }

  /** Compares this process's cluster with a table's owner. May connect to a port of localhost. */
  public Verdict judge(TableOwner recorded) {
    if (recorded.cluster.isEmpty() || recorded.cluster.equals(cluster)) {
      return Verdict.OWN;
    }
    if (cluster.isEmpty()) {
      return hasAddressOf(recorded) ? Verdict.OWN : Verdict.UNKNOWN;
    }
    if (recorded.isTest()) {
      return Verdict.REPLACED;
    }
    return isDisposable() ? judgeByKind(recorded) : judgeByAddress(recorded);
  }

  private Verdict judgeByKind(TableOwner recorded) {
    if (recorded.isDisposable()) {
      return Verdict.REPLACED;
    }
    // The tests of 1.1.0 share the database of a local server.
    return isTest() && recorded.isOnThisHost() ? Verdict.ABANDONED : Verdict.FOREIGN;
  }

  private Verdict judgeByAddress(TableOwner recorded) {
    if (hasAddressOf(recorded)) {
      // The address may be a tunnel to production, which must not get the rows of development.
      return recorded.isDisposable() ? Verdict.ABANDONED : Verdict.REPLACED;
    }
    return isOnThisHost() && recorded.isOnThisHost() && recorded.hasStopped()
        ? Verdict.ABANDONED
        : Verdict.FOREIGN;
  }

  /**
   * Whether a {@link Verdict#FOREIGN} table without recovery settings counts as {@link
   * Verdict#ABANDONED}, so that it follows its application as in 1.0.0. It does not undo an
   * operator's move, and does not leave a cluster on another host for a disposable one.
   */
  public boolean mayBeFollowedFrom(TableOwner recorded) {
    return isDisposable() ? recorded.isOnThisHost() : !recorded.address.isEmpty();
  }

  /**
   * Returns the owner to store once the table is accepted. A tunnel to the cluster does not replace
   * the address, because a local server could later use the tunnel's port.
   */
  public TableOwner replacing(TableOwner recorded) {
    boolean tunnel =
        cluster.equals(recorded.cluster)
            && isOnThisHost()
            && !recorded.address.isEmpty()
            && !recorded.isOnThisHost();
    return cluster.isEmpty() || tunnel ? recorded : this;
  }

  /** Returns the cause and the remedy for a refused table of the kind outbox, journal or inbox. */
  public String refusal(String kind, TableOwner recorded) {
    String cause =
        "the %s belongs to the cluster %s, but this process is connected to "
            .formatted(kind, recorded.cluster);
    if (cluster.isEmpty()) {
      return cause
          + "a server without a cluster id. Correct the server address, or upgrade the server";
    }
    String remedy =
        "the %scluster %s. Correct the server address or the database URL. To move the table%s, run './mq table move %s --to %s --url JDBC_URL'"
            .formatted(
                isDisposable() ? "disposable " : "",
                cluster,
                kind.equals("inbox") ? "" : " with its unsent messages",
                kind,
                cluster);
    String kept =
        ". With keep-sent, the relay then sends the kept messages again, unless this cluster has them; add --drop-kept if the former cluster has delivered them all";
    return cause + remedy + (kind.equals("outbox") ? kept : "");
  }

  private boolean isOnThisHost() {
    return address.contains(":") && address.startsWith(LocalHost.PREFIX);
  }

  private boolean hasStopped() {
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(address.substring(LocalHost.PREFIX.length()));
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port), PROBE_TIMEOUT_MS);
      return false;
    } catch (IOException | IllegalArgumentException e) {
      return e instanceof ConnectException;
    }
  }

  /** Looks the name up on first use, which clients of remote servers never need. */
  private static final class LocalHost {
    static final String PREFIX = JournalKeys.hash(name()) + ":";

    private static String name() {
      try {
        return InetAddress.getLocalHost().getHostName();
      } catch (UnknownHostException e) {
        // The message begins with the name that has no address.
        return String.valueOf(e.getMessage()).replaceFirst(":.*", "");
      }
    }
  }
}
