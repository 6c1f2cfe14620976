package io.escrowmq.broker;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Stores a broker's address for each protocol, for the other servers on a shared store. The single
 * row has a first line with the broker's own address, followed by one {@code protocol=host:port}
 * line per protocol. Blocking.
 */
public final class StoredAddresses {

  private static final String TABLE = "addresses";
  private static final Bytes KEY = Bytes.utf8("listeners");

  private StoredAddresses() {}

  /** Stores this broker's addresses if they have changed. */
  public static void write(Storage storage, BrokerIdentity broker) {
    StringBuilder text = new StringBuilder(text(broker.address()));
    broker.addresses().entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(entry ->
            text.append('\n').append(entry.getKey()).append('=').append(text(entry.getValue())));
    Bytes value = Bytes.utf8(text.toString());
    Optional<Bytes> known = storage.tables().get(TABLE, KEY).map(TableRow::value);
    if (!known.equals(Optional.of(value))) {
      StoreWrites.atomic(storage, new Mutation.Put(TABLE, KEY, value));
    }
  }

  /**
   * Returns the stored addresses by protocol.
   *
   * @param tables the broker's tables
   * @param address the broker's current address; a row written by a server that ran the broker at
   *     another address is ignored
   */
  public static Map<String, InetSocketAddress> read(Tables tables, InetSocketAddress address) {
    Map<String, InetSocketAddress> addresses = new HashMap<>();
    Optional<TableRow> row = tables.get(TABLE, KEY);
    if (row.isPresent()) {
      String[] lines = row.get().value().asUtf8().split("\n", -1);
      if (lines[0].equals(text(address))) {
        for (int i = 1; i < lines.length; i++) {
          int end = lines[i].indexOf('=');
          addresses.put(lines[i].substring(0, end), parse(lines[i].substring(end + 1)));
        }
      }
    }
    return addresses;
  }

  /**
   * Returns the broker's own address as last stored by {@code write}, or empty if no address is
   * stored.
   */
  public static Optional<InetSocketAddress> last(Tables tables) {
    return tables.get(TABLE, KEY).map(row -> parse(row.value().asUtf8().split("\n", 2)[0]));
  }

  /** Formats the address as {@code host:port}. */
  public static String text(InetSocketAddress address) {
    return address.getHostString() + ":" + address.getPort();
  }

  /** Parses and resolves an address formatted by {@link #text}. */
  public static InetSocketAddress parse(String text) {
    int colon = text.lastIndexOf(':');
    return new InetSocketAddress(
        text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
  }

  /** Returns the mutation with which a copy forgets its original's addresses. */
  public static Mutation deletion() {
    return new Mutation.Delete(TABLE, KEY);
  }
}
