package io.escrowmq.broker.catalog;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class CatalogRowsFuzzTest {
  private static final CatalogKey KEY = new CatalogKey("topics", "orders");
  private static final Optional<Bytes> ROW = Optional.of(Bytes.utf8("row"));
  private static final TopicCheck.Answer ANSWER =
      new TopicCheck.Answer(
          "orders",
          ROW,
          new TopicChanges.Loss(4, 3, 2, 1),
          Optional.of("note"),
          Optional.of(new TopicCheck.Refusal(ErrorCode.INVALID_PARAMETER, "cause", "remedy")));

  private final RowFuzzer<CatalogHead> heads =
      new RowFuzzer<>(row -> CatalogCodec.head(row.value()), CatalogCodec::encode);
  private final RowFuzzer<ShardStatus> statuses =
      new RowFuzzer<>(row -> CatalogCodec.status(row.value()), CatalogCodec::encode);
  private final RowFuzzer<CatalogEntry> entries =
      new RowFuzzer<>(
          row -> CatalogCodec.entry(KEY, 1, row.value().toArray()),
          it -> Bytes.wrap(CatalogCodec.encode(it)));
  private final RowFuzzer<EntryRowKey> keys =
      new RowFuzzer<>(row -> EntryRowKey.decode(row.value()), EntryRowKey::encode);

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    heads.check(bytes);
    statuses.check(bytes);
    entries.check(bytes);
    keys.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    heads.checkMutationsOf(
        new CatalogHead(1, 2, 3, 4, 5, List.of(new TopicCheck("orders", 1, ROW, true))));
    statuses.checkMutationsOf(new ShardStatus(1, 2, 3, true, List.of(KEY), List.of(ANSWER)));
    entries.checkMutationsOf(
        new CatalogEntry(
            KEY,
            1,
            new CatalogEntry.Directive(2, true, 3, false),
            ROW,
            new TreeMap<>(Map.of(1, ROW)),
            Optional.of(TopicLayout.first(List.of(2)).resized(List.of(2, 4))),
            new TreeSet<>(List.of(2)),
            true));
    keys.checkMutationsOf(new EntryRowKey(1, 2, KEY, 3));
  }
}
