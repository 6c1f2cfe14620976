package io.escrowmq.simulation.nodes;

import io.escrowmq.archive.ArchiveTopicPolicy;
import io.escrowmq.archive.ArchivedStorage;
import io.escrowmq.archive.LocalBlocks;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.LinkComponents;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.node.BackgroundWork;
import io.escrowmq.node.NodeEnvironment;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Starts a node without background threads. Tasks for workers run on the calling thread. */
final class SteppedWork implements BackgroundWork {
  private final Random random;
  private BooleanSupplier archiveRound = () -> false;

  SteppedWork(long seed) {
    this.random = new Random(seed);
  }

  /** Returns whether the round uploaded an object. */
  boolean runArchiveRound() {
    return archiveRound.getAsBoolean();
  }

  @Override
  public RandomBytesSource random() {
    return count -> {
      byte[] bytes = new byte[count];
      random.nextBytes(bytes);
      return bytes;
    };
  }

  @Override
  public MessageBroker startBroker(
      BrokerSettings settings, Storage storage, NodeEnvironment environment) {
    BrokerRuntime runtime =
        new BrokerRuntime(environment.storage().time(), environment.timers().get(), Runnable::run);
    return MessageBroker.startStepped(
        settings, storage, runtime, random(), LinkComponents::newEngine);
  }

  @Override
  public void startArchive(
      ArchivedStorage archive, Function<String, ArchiveTopicPolicy> rules, LocalBlocks blocks) {
    archiveRound = archive.startStepped(rules, blocks);
  }

  @Override
  public void startLinks(SiteSettings site, MessageBroker broker, TimeSource time) {}
}
