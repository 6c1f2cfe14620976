package io.escrowmq.broker.delays;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A store of delayed messages without bodies, which counts its reads and can refuse releases. */
final class CountingHoldStorage extends ForwardingStorage {

  final List<List<Hold>> batches = new ArrayList<>();
  Predicate<Hold> refused = _ -> false;
  Runnable beforeRead = () -> {};
  long entriesRead;
  int refusals;

  private final NavigableSet<HoldEntry> due =
      new TreeSet<>(Comparator.comparingLong(HoldEntry::wakeAtMs).thenComparing(HoldEntry::id));
  private final Map<HoldId, Hold> held = new HashMap<>();
  private final Random ids = new Random(1);
  private long sequence;

  record Hold(HoldEntry entry, String key, int sizeBytes) {}

  CountingHoldStorage() {
    super(
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), StorageContext.system()));
  }

  Hold hold(String topic, long atMs, String key, int sizeBytes) {
    Bytes numbered =
        Bytes.wrap(ByteBuffer.allocate(12).putLong(++sequence).putInt(0xFF534551).array());
    HoldEntry entry =
        new HoldEntry(
            new HoldId(ids.nextLong(), ids.nextLong()),
            new QueueId(topic, 0),
            HoldKind.DELAY,
            0,
            atMs,
            numbered);
    Hold hold = new Hold(entry, key, sizeBytes);
    due.add(entry);
    held.put(entry.id(), hold);
    return hold;
  }

  List<Hold> released(String topic) {
    return batches.stream()
        .flatMap(List::stream)
        .filter(it -> it.entry.queue().topic().equals(topic))
        .toList();
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    List<Hold> holds =
        batch.mutations().stream()
            .map(it -> held.get(((Mutation.Release) it).id()))
            .filter(Objects::nonNull)
            .toList();
    if (holds.stream().anyMatch(refused)) {
      refusals++;
      return CompletableFuture.failedFuture(
          new StorageException.Overloaded("a trigger has failed", Duration.ZERO, true));
    }
    holds.forEach(it -> due.remove(held.remove(it.entry.id()).entry));
    batches.add(holds);
    return CompletableFuture.completedFuture(
        new WriteReceipt(true, 0, Collections.nCopies(batch.mutations().size(), Outcome.APPLIED)));
  }

  @Override
  public Escrow escrow() {
    Escrow.Sizes sizes =
        all ->
            all.stream()
                .filter(held::containsKey)
                .collect(Collectors.toMap(id -> id, id -> held.get(id).sizeBytes));
    return (Escrow)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Escrow.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "due" ->
                      due((Optional<?>) arguments[1], (long) arguments[2], (int) arguments[3]);
                  case "get" ->
                      Optional.ofNullable(held.get((HoldId) arguments[0]))
                          .map(CountingHoldStorage::withMessage);
                  case "sizes" -> Optional.of(sizes);
                  default -> throw new AssertionError("unexpected read " + method);
                });
  }

  private List<HoldEntry> due(Optional<?> after, long beforeMs, int limit) {
    beforeRead.run();
    List<HoldEntry> page = new ArrayList<>();
    for (HoldEntry entry : after.map(it -> due.tailSet((HoldEntry) it, false)).orElse(due)) {
      if (entry.wakeAtMs() >= beforeMs || page.size() == limit) {
        break;
      }
      page.add(entry);
    }
    entriesRead += page.size();
    return page;
  }

  private static HeldMessage withMessage(Hold hold) {
    return new HeldMessage(
        hold.entry,
        new MessageBuilder()
            .queue(hold.entry.queue())
            .propertiesText(
                MessageProperties.format(
                    hold.key.isEmpty() ? Map.of() : Map.of(PropertyNames.ORDERING_KEY, hold.key)))
            .build());
  }
}
