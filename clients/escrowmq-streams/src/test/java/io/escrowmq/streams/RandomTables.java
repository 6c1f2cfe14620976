package io.escrowmq.streams;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Adds random table operators to a topology, and computes the expected final rows of each table
 * from the final rows of its inputs.
 */
final class RandomTables {
  private static final Format<String> KEYS = Format.text();
  private static final Format<Long> LONGS = Format.longs();

  final List<Drawn> drawn = new ArrayList<>();

  private final Random random;
  private final Supplier<String> names;

  /** A table and its final rows. */
  record Drawn(Table<String, Long> table, Map<String, Long> rows) {}

  RandomTables(Random random, Supplier<String> names, Drawn input) {
    this.random = random;
    this.names = names;
    drawn.add(input);
  }

  /** Adds a count whose keys stay, restart at three, or have all expired in the end. */
  void addCount(RandomTopology.Flow flow) {
    Table<String, Long> counts =
        flow.stream().keyBy(names.get(), RandomTopology.Event::key, KEYS).count(names.get());
    Map<String, Long> rows = new HashMap<>();
    flow.expected().forEach(it -> rows.merge(it.key(), 1L, Long::sum));
    drawn.add(
        switch (random.nextInt(3)) {
          case 0 -> new Drawn(counts, rows);
          case 1 ->
              new Drawn(
                  counts.deleteWhen(it -> it == 3),
                  each(rows, (key, n) -> n % 3 == 0 ? null : n % 3));
          default -> new Drawn(counts.expireAfter(Duration.ofSeconds(20)), Map.of());
        });
  }

  void addStep() {
    Drawn one = drawn.get(random.nextBoolean() ? drawn.size() - 1 : random.nextInt(drawn.size()));
    Drawn other = drawn.get(random.nextInt(drawn.size()));
    drawn.add(
        switch (random.nextInt(6)) {
          case 0 ->
              new Drawn(
                  one.table().filter(names.get(), (key, n) -> n % 3 != 0),
                  each(one.rows(), (key, n) -> n % 3 != 0 ? n : null));
          case 1 ->
              new Drawn(
                  one.table().map(names.get(), (key, n) -> n + 1, LONGS),
                  each(one.rows(), (key, n) -> n + 1));
          case 2 -> regroup(one);
          case 3 -> join(one, other);
          default -> joinByForeignKey(one, other);
        });
  }

  /** Maps the values, and leaves out the keys whose result is null. */
  private static Map<String, Long> each(
      Map<String, Long> rows, BiFunction<String, Long, Long> change) {
    Map<String, Long> result = new HashMap<>();
    rows.forEach((key, value) -> result.compute(key, (same, none) -> change.apply(key, value)));
    return result;
  }

  private static String keyOf(Long number) {
    return number % 8 == 7 ? null : "k" + number % 8;
  }

  private static Long combined(Long left, Long right) {
    return 3 * (left == null ? 1_000 : left) + (right == null ? 2_000 : right);
  }

  private Drawn regroup(Drawn input) {
    boolean counts = random.nextBoolean();
    Map<String, Long> rows = new HashMap<>();
    input.rows().values().stream()
        .filter(it -> keyOf(it) != null)
        .forEach(it -> rows.merge(keyOf(it), counts ? 1 : it, Long::sum));
    GroupedTable<String, Long> groups = input.table().groupBy((key, n) -> keyOf(n), KEYS);
    return new Drawn(counts ? groups.count(names.get()) : groups.sum(names.get(), it -> it), rows);
  }

  private Drawn join(Drawn left, Drawn right) {
    int kind = random.nextInt(3);
    Set<String> keys = new HashSet<>(left.rows().keySet());
    if (kind == 0) {
      keys.retainAll(right.rows().keySet());
    } else if (kind == 2) {
      keys.addAll(right.rows().keySet());
    }
    Map<String, Long> rows = new HashMap<>();
    keys.forEach(it -> rows.put(it, combined(left.rows().get(it), right.rows().get(it))));
    String name = names.get();
    return new Drawn(
        switch (kind) {
          case 0 -> left.table().join(name, right.table(), RandomTables::combined, LONGS);
          case 1 -> left.table().leftJoin(name, right.table(), RandomTables::combined, LONGS);
          default -> left.table().outerJoin(name, right.table(), RandomTables::combined, LONGS);
        },
        rows);
  }

  private Drawn joinByForeignKey(Drawn left, Drawn right) {
    boolean keepsAlone = random.nextBoolean();
    Function<Long, String> foreignKey = RandomTables::keyOf;
    return new Drawn(
        keepsAlone
            ? left.table()
                .leftJoin(names.get(), right.table(), foreignKey, RandomTables::combined, LONGS)
            : left.table()
                .join(names.get(), right.table(), foreignKey, RandomTables::combined, LONGS),
        each(
            left.rows(),
            (key, n) -> {
              Long partner = keyOf(n) == null ? null : right.rows().get(keyOf(n));
              return partner != null || keepsAlone ? combined(n, partner) : null;
            }));
  }
}
