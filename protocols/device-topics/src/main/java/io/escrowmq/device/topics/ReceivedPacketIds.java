package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;

/**
 * Builds the rows that store a QoS 2 message only once. A restored store can have the row of a
 * packet id that its client has released, so a row from before the start suppresses only the same
 * content. The DUP flag would not suffice for a client that omits it. Thread-safe.
 */
final class ReceivedPacketIds {
  private static final byte VERSION = 1;
  private static final int VALUE_BYTES = 1 + Integer.BYTES;
  private static final int MAX_RECOVERED_ROWS = 100_000;

  private final Map<Bytes, TableRow> recovered = new ConcurrentHashMap<>();

  void onRecovered(TableRow row) {
    if (row.value().toArray().length == VALUE_BYTES && recovered.size() < MAX_RECOVERED_ROWS) {
      recovered.put(row.key(), row);
    }
  }

  /** Returns the changes to write with a message. Their precondition fails for a duplicate. */
  List<Mutation> add(Bytes key, DeviceMessage message) {
    CRC32C checksum = new CRC32C();
    checksum.update(message.path().getBytes(StandardCharsets.UTF_8));
    checksum.update(0);
    checksum.update(message.payload().duplicate());
    Bytes value =
        Bytes.wrap(
            ByteBuffer.allocate(VALUE_BYTES)
                .put(VERSION)
                .putInt((int) checksum.getValue())
                .array());
    String table = DeviceTable.RECEIVED.table();
    TableRow old = recovered.get(key);
    long version =
        old == null || old.value().equals(value) ? Mutation.Require.ABSENT : old.version();
    return List.of(new Mutation.Require(table, key, version), new Mutation.Put(table, key, value));
  }

  /** Returns the changes that free a packet id. */
  List<Mutation> release(Bytes key) {
    recovered.remove(key);
    return List.of(new Mutation.Delete(DeviceTable.RECEIVED.table(), key));
  }
}
