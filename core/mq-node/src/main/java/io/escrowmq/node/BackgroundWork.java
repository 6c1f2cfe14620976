package io.escrowmq.node;

import io.escrowmq.archive.ArchiveTopicPolicy;
import io.escrowmq.archive.ArchivedStorage;
import io.escrowmq.archive.LocalBlocks;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.LinkComponents;
import io.escrowmq.links.connector.LinkRunner;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.util.function.Function;

/**
 * Starts the parts of a node that have threads or randomness of their own. A deterministic test
 * overrides all methods, and runs the work of these parts step by step.
 */
public interface BackgroundWork {
  /** Runs all work on background threads, as a server does. */
  BackgroundWork THREADS = new BackgroundWork() {};

  default RandomBytesSource random() {
    return RandomBytesSource.system();
  }

  default MessageBroker startBroker(
      BrokerSettings settings, Storage storage, NodeEnvironment environment) {
    return MessageBroker.start(
        settings,
        storage,
        workers ->
            new BrokerRuntime(
                environment.storage().time(),
                environment.timers().get(),
                workers,
                environment.spans(),
                environment.peers()),
        LinkComponents::newEngine);
  }

  default void startArchive(
      ArchivedStorage archive, Function<String, ArchiveTopicPolicy> rules, LocalBlocks blocks) {
    archive.start(rules, blocks);
  }

  default void startLinks(SiteSettings site, MessageBroker broker, TimeSource time) {
    LinkRunner.startAll(site, broker, time);
  }
}
