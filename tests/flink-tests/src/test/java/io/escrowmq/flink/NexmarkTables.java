package io.escrowmq.flink;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Generates an auction site's events in the proportions of the Nexmark benchmark: 1 person and 3
 * auctions for 46 bids.
 */
final class NexmarkTables {
  private static final int EVENTS = 5_000;
  private static final int LABELS = 20;
  private static final long MAX_PRICE = 60_000_000;

  private final Random random;
  private final List<InputTable.InputRow> people = new ArrayList<>();
  private final List<InputTable.InputRow> auctions = new ArrayList<>();
  private final List<InputTable.InputRow> bids = new ArrayList<>();
  private long timeMs = InputTable.START_MS;

  NexmarkTables(Random random) {
    this.random = random;
    for (int i = 0; i < EVENTS; i++) {
      timeMs += 1 + random.nextInt(50);
      if (i % 50 == 0) {
        people.add(
            row(
                "'id':%s,'name':'person %s','state':'%s'"
                    .formatted(people.size(), i, oneOf("OR", "ID", "CA", "WA", "AZ"))));
      } else if (i % 50 <= 3) {
        auctions.add(
            row(
                "'id':%s,'item':'item %s','seller':%s,'category':%s,'expires':'%s'"
                    .formatted(
                        auctions.size(),
                        i,
                        recent(people),
                        10 + random.nextInt(5),
                        InputTable.timestamp(timeMs + random.nextInt(20_000)))));
      } else {
        bids.add(bid(i));
      }
    }
  }

  /** One bid in three has the highest price, so that rankings have ties. */
  private InputTable.InputRow bid(int number) {
    long price =
        random.nextInt(3) == 0
            ? MAX_PRICE
            : ((long) Math.pow(10, 4 * random.nextDouble())) * EVENTS + number;
    String url =
        "https://shop.example/%s/%s/%s/item?q=1%s"
            .formatted(
                oneOf("cars", "art"),
                oneOf("classic", "new"),
                number,
                oneOf("", "&channel_id=" + random.nextInt(99)));
    return row(
        "'auction':%s,'bidder':%s,'price':%s,'channel':'%s','url':'%s'"
            .formatted(
                recent(auctions),
                recent(people),
                price,
                oneOf("Apple", "Google", "Facebook", "Baidu", "other"),
                url));
  }

  private int recent(List<InputTable.InputRow> rows) {
    return Math.max(0, rows.size() - 1 - random.nextInt(random.nextBoolean() ? 3 : 60));
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private InputTable.InputRow row(String members) {
    long arrivalMs = timeMs + random.nextInt(InputTable.GRACE_MS - 1);
    return new InputTable.InputRow("", timeMs, arrivalMs, members);
  }

  List<InputTable> tables() {
    List<InputTable.InputRow> labels =
        IntStream.range(0, LABELS)
            .mapToObj(it ->
                new InputTable.InputRow(
                    "" + it,
                    InputTable.START_MS,
                    InputTable.START_MS,
                    "'id':%s,'label':'label %s'".formatted(it, it)))
            .toList();
    List<InputTable.InputRow> byArrival =
        bids.stream()
            .map(it -> new InputTable.InputRow("", it.arrivalMs(), it.arrivalMs(), it.members()))
            .toList();
    return List.of(
        table("person", "id BIGINT, name STRING, state STRING", people),
        table(
            "auction",
            "id BIGINT, item STRING, seller BIGINT, category BIGINT, expires TIMESTAMP(3)",
            auctions),
        table(
            "bid", "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING", bids),
        table("bid_by_arrival", "bidder BIGINT", byArrival),
        table("labels", "id BIGINT, label STRING, PRIMARY KEY (id) NOT ENFORCED", labels));
  }

  private static InputTable table(String name, String columns, List<InputTable.InputRow> rows) {
    return new InputTable(
        name,
        columns,
        rows.stream().sorted(Comparator.comparingLong(InputTable.InputRow::arrivalMs)).toList());
  }
}
