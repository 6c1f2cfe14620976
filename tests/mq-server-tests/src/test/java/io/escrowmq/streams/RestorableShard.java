package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.copy.StoreCopy;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.tx.RandomBytesSource;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A broker on a memory store, without threads, that a test can back up and restore. Its timers run
 * only on request.
 */
final class RestorableShard implements AutoCloseable {
  static final int QUEUES = 2;

  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 10_911);

  /** Changes each response to a fetch, for example into that of an earlier release. */
  UnaryOperator<ReadEvents.Answer> responses = it -> it;

  /** Changes each commit, for example into that of an earlier library. */
  UnaryOperator<Commit> commits = it -> it;

  private final String name;
  private final ManualTimeSource time;
  private final List<Timer> timers = new ArrayList<>();
  private Storage storage;
  private MessageBroker broker;

  private record Timer(long dueMs, Runnable action) {}

  RestorableShard(String name, ManualTimeSource time) {
    this.name = name;
    this.time = time;
    this.storage = newStore();
    open();
    broker.topics().createOrUpdate(TopicConfig.of("in", QUEUES));
    broker.topics().createOrUpdate(TopicConfig.of("out", QUEUES));
  }

  private Storage newStore() {
    return InMemoryStorage.openInline(
        StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
  }

  private void open() {
    time.advanceMs(1);
    broker =
        MessageBroker.startStepped(
            BrokerSettings.DEFAULT.withName(name),
            storage,
            new BrokerRuntime(time, this::schedule, Runnable::run),
            RandomBytesSource.system(),
            LinkFeature.Factory.NONE);
    broker.advertise(ADDRESS);
    time.advanceMs(1);
  }

  private Registration schedule(long delayMs, Runnable action) {
    Timer timer = new Timer(time.steadyMs() + delayMs, action);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  void runDueTimers() {
    for (Timer timer : List.copyOf(timers)) {
      if (timer.dueMs() <= time.steadyMs() && timers.remove(timer)) {
        timer.action().run();
      }
    }
  }

  String name() {
    return name;
  }

  MessageBroker broker() {
    return broker;
  }

  void restart() {
    broker.close();
    open();
  }

  /** Copies the store as {@code mq storage copy} does. */
  Storage backUp() {
    Storage copy = newStore();
    var _ = new StoreCopy(storage, copy, CopyListener.NONE).run(name);
    CopyMark.clear(copy);
    return copy;
  }

  void restore(Storage backup) {
    close();
    storage = backup;
    open();
  }

  void write(Mutation mutation) {
    storage.write(WriteBatch.of(mutation)).toCompletableFuture().join();
  }

  /** Deletes the events between partitions, as retention would. */
  void deleteRepartitionedEvents() {
    storage.log().queues(Optional.empty(), 1_000).stream()
        .filter(it -> it.topic().contains(":"))
        .forEach(it -> write(new Mutation.Trim(it, storage.log().bounds(it).max())));
  }

  void send(int queue, String body) {
    broker
        .sending()
        .send(
            new SendRequestBuilder("in")
                .sender("producers", "", ADDRESS, time.nowMs())
                .queue(queue)
                .contents("", ByteBuffer.wrap(body.getBytes(UTF_8)))
                .build())
        .toCompletableFuture()
        .join();
  }

  List<String> bodies(String topic) {
    List<String> bodies = new ArrayList<>();
    for (int queue = 0; queue < QUEUES; queue++) {
      try (MessageBatch batch =
          storage.log().read(new QueueId(topic, queue), 0, new ReadLimits(100_000, 1 << 26))) {
        batch.messages().forEach(it -> bodies.add(UTF_8.decode(it.body()).toString()));
      }
    }
    return bodies;
  }

  List<TaskRow> tasks() {
    return broker.operations().streamAdmin().list().stream()
        .flatMap(it -> it.tasks().stream())
        .map(StreamApplication.Task::row)
        .toList();
  }

  Connection connect(String member) {
    return new Connection(member);
  }

  @Override
  public void close() {
    broker.close();
    storage.close();
  }

  /** An instance's connection, which follows the shard to its next broker and never long-polls. */
  final class Connection implements StreamRequests, ClientConnection {
    private final String member;
    private boolean open = true;

    private Connection(String member) {
      this.member = member;
    }

    void close() {
      open = false;
      broker.groups().connectionClosed(this);
    }

    private static <T> CompletionStage<T> call(Supplier<T> request) {
      return CompletableFuture.supplyAsync(request, Runnable::run);
    }

    @Override
    public CompletionStage<Open.Answer> open(Open request) {
      return call(() -> broker.streams().open(request));
    }

    @Override
    public CompletionStage<Take.Answer> take(Take request) {
      return call(() -> broker.streams().take(request, this));
    }

    @Override
    public CompletionStage<ReadEvents.Answer> events(ReadEvents it) {
      byte[] request =
          new ReadEvents(
                  it.application(),
                  it.id(),
                  0,
                  it.revision(),
                  it.withTasks(),
                  it.cursors(),
                  it.options())
              .bytes();
      return call(() -> {
        byte[] response = broker.streams().events(ReadEvents.read(new ByteReader(request))).bytes();
        return responses.apply(ReadEvents.Answer.read(new ByteReader(response)));
      });
    }

    @Override
    public CompletionStage<ReadState.Answer> state(ReadState request) {
      return call(() -> broker.streams().state(request));
    }

    @Override
    public CompletionStage<Commit.Verdict> commit(Commit request) {
      return call(() -> broker.streams().commit(commits.apply(request), this));
    }

    @Override
    public String id() {
      return member;
    }

    @Override
    public InetSocketAddress remoteAddress() {
      return ADDRESS;
    }

    @Override
    public String clientDescription() {
      return member;
    }

    @Override
    public boolean isOpen() {
      return open;
    }

    @Override
    public boolean push(ServerPush push) {
      return open;
    }
  }
}
