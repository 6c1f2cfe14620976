package io.escrowmq.job.worker.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.PreparedBatch;

/**
 * Stores the version of the newest delivered message of each primary key, so that an older message
 * cannot overwrite the key's row. The versions are rows of {@code escrow_inbox}; see {@code
 * docs/internals/formats/jobs.md}. Thread-safe.
 *
 * <p>A job may lack the privilege to update or lock these rows. A transaction therefore deletes the
 * version that it has read and inserts the next one, which violates the primary key if another
 * transaction has come first.
 */
final class KeyVersionTable {
  /** The value of {@code processed_at_ms} that exempts a row from every cleanup by age. */
  private static final long NEVER_MS = Long.MAX_VALUE;

  private static final int HASH_BYTES = 16;

  private final DeliveredTable table;
  private final String group;
  private final String epochPrefix;

  KeyVersionTable(DeliveredTable table) {
    this.table = table;
    this.group = table.group() + "/keys";
    this.epochPrefix = Long.toString(table.delivery().epoch(), Character.MAX_RADIX) + ":";
  }

  /** Returns the rows that are not outdated, and stores their versions in the open transaction. */
  List<DeliveredRow> advance(Handle transaction, List<DeliveredRow> rows, TargetTable target) {
    Map<String, TargetColumn> keyColumns = new LinkedHashMap<>();
    target.keyColumns().forEach(it -> keyColumns.put(it, target.require(it)));
    if (keyColumns.isEmpty()) {
      return rows;
    }
    List<String> keys = rows.stream().map(it -> key(it, keyColumns)).toList();
    Map<String, String> stored = new HashMap<>();
    transaction
        .createQuery(
            "select message_key, content_hash from escrow_inbox where consumer_group = :group and message_key in (<keys>)")
        .bind("group", group)
        .bindList("keys", keys)
        .map((row, _) ->
            Map.entry(
                row.getObject(1) instanceof byte[] bytes
                    ? new String(bytes, UTF_8)
                    : row.getString(1),
                row.getString(2)))
        .forEach(it -> stored.put(it.getKey(), it.getValue()));
    Map<String, String> changed = new TreeMap<>();
    List<DeliveredRow> newer = new ArrayList<>();
    for (int i = 0; i < rows.size(); i++) {
      MessageVersion version = rows.get(i).version();
      String known = changed.getOrDefault(keys.get(i), stored.getOrDefault(keys.get(i), ""));
      if (!known.startsWith(epochPrefix)
          || !version.isOlderThan(MessageVersion.parse(known.substring(epochPrefix.length())))) {
        changed.put(keys.get(i), epochPrefix + version.text());
        newer.add(rows.get(i));
      }
    }
    replace(transaction, stored, changed);
    return newer;
  }

  private void replace(
      Handle transaction, Map<String, String> stored, Map<String, String> changed) {
    try (PreparedBatch delete =
            transaction.prepareBatch(
                "delete from escrow_inbox where consumer_group = ? and message_key = ? and content_hash = ?");
        PreparedBatch insert =
            transaction.prepareBatch(
                "insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash) values (?, ?, ?, ?)")) {
      changed.forEach((key, version) -> {
        if (stored.containsKey(key)) {
          delete.add(group, key, stored.get(key));
        }
        insert.add(group, key, NEVER_MS, version);
      });
      delete.execute();
      insert.execute();
    }
  }

  /** Returns a hash of the key's values, which a renamed or widened column leaves unchanged. */
  private String key(DeliveredRow row, Map<String, TargetColumn> keyColumns) {
    StringBuilder key = new StringBuilder(table.delivery().targetTable());
    keyColumns.forEach((column, target) -> {
      String text =
          switch (row.values().get(column)) {
            case null ->
                throw DeliveryException.rejected(
                    "column " + column + " is null, but is in the PRIMARY KEY");
            case BigDecimal number -> number.stripTrailingZeros().toPlainString();
            case byte[] bytes -> HexFormat.of().formatHex(bytes);
            case String spelling -> target.normalizeKey(spelling);
            case Object other -> other.toString();
          };
      key.append(' ').append(text.length()).append(':').append(text);
    });
    return HexFormat.of().formatHex(HashFunctions.sha256(key.toString()), 0, HASH_BYTES);
  }
}
