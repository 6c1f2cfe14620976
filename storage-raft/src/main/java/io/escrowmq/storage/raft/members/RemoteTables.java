package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a shard's tables from the members that have stores, so that a witness can serve topic
 * routes like any other server. Blocks for responses.
 */
public record RemoteTables(int shard, MemberList members, MemberTransport transport)
    implements Tables {

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    // A prefix scan for one row is enough, because a key sorts before all other keys that start
    // with it.
    return scan(table, key, Optional.empty(), 1).stream()
        .filter(row -> row.key().equals(key))
        .findFirst();
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    List<TableRow> rows = new ArrayList<>();
    Bytes last = after.orElse(Bytes.EMPTY);
    boolean more = limit > 0;
    while (more) {
      RowPage page =
          request(new MemberCall.ReadRows(shard, table, prefix, last, limit - rows.size()));
      rows.addAll(page.rows());
      more = page.more() && !page.rows().isEmpty() && rows.size() < limit;
      last = rows.isEmpty() ? last : rows.getLast().key();
    }
    return rows;
  }

  @Override
  public List<String> names() {
    return request(new MemberCall.ListTables(shard)).rows().stream()
        .map(row -> row.key().asUtf8())
        .toList();
  }

  private RowPage request(MemberCall call) {
    List<String> reasons = new ArrayList<>();
    for (Endpoint store : members.stores()) {
      try {
        return RowPage.decode(transport.request(store, call, REQUEST_TIMEOUT));
      } catch (IOException e) {
        reasons.add(e.getMessage());
      }
    }
    throw StorageException.retriable(
        "this server is a witness, and no member with a store responds: " + reasons,
        "Start the servers with stores, or send the request to one of them.");
  }
}
