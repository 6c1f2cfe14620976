package io.escrowmq.tx;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The key from which handles are derived. It is generated once per store and kept in the store, so
 * that handles survive restarts and are the same on every server of that store.
 */
public final class ServerSecret {

  public static final String TABLE = "tx-secret";
  private static final Bytes KEY = Bytes.utf8("handle-key-1");
  private static final int SIZE_BYTES = 32;

  private ServerSecret() {}

  /**
   * Derives a key for the named purpose from the secret. The derived key reveals nothing about the
   * secret. Blocks.
   *
   * @return empty if the store never had a coordinator
   */
  public static Optional<byte[]> derived(Tables tables, String purpose) {
    return tables
        .get(TABLE, KEY)
        .map(row ->
            HashFunctions.newHmacSha256(row.value().toArray())
                .doFinal(purpose.getBytes(StandardCharsets.UTF_8)));
  }

  /** Reads the secret, creating it if this is the first start on the store. Blocks. */
  public static byte[] load(Storage storage, RandomBytesSource random) {
    Optional<TableRow> row = storage.tables().get(TABLE, KEY);
    if (row.isEmpty()) {
      // Another server may create the secret concurrently. The precondition lets only one write
      // win.
      storage
          .write(
              WriteBatch.of(
                  new Mutation.Require(TABLE, KEY, Mutation.Require.ABSENT),
                  new Mutation.Put(TABLE, KEY, Bytes.wrap(random.bytes(SIZE_BYTES)))))
          .toCompletableFuture()
          .join();
      row = storage.tables().get(TABLE, KEY);
    }
    return row.orElseThrow(() ->
            new IllegalStateException(
                "the store did not return the row that was just written to table " + TABLE))
        .value()
        .toArray();
  }
}
