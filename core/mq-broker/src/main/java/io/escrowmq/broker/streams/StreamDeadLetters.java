package io.escrowmq.broker.streams;

import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.TaskName;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Builds the dead letters of stream applications, and routes them when they are resent. Stateless.
 */
final class StreamDeadLetters {
  /** The property that holds the step, key and time of a repartitioned event. */
  private static final String ROUTE = "EMQ_STREAM_ROUTE";

  private static final int MAX_TEXT_LENGTH = 2_000;

  private final Storage storage;
  private final IdGenerator ids;
  private final RedeliveryService redelivery;

  StreamDeadLetters(Storage storage, IdGenerator ids, RedeliveryService redelivery) {
    this.storage = storage;
    this.ids = ids;
    this.redelivery = redelivery;
  }

  /** Returns the mutation that appends the dead letter. Blocks. */
  Mutation append(ApplicationRow application, Commit.Letter deadLetter, InetSocketAddress from) {
    Message failed =
        deadLetter.route().isEmpty()
            ? original(application, deadLetter)
            : fromRepartitionedEvent(application, deadLetter, from);
    String text =
        MessageProperties.set(
            failed.propertiesText(), PropertyTrimmer.STREAM_CAUSE, checked(deadLetter.cause()));
    if (MessageProperties.find(text, MessageProperties.UNIQUE_KEY).isEmpty()) {
      text = MessageProperties.set(text, MessageProperties.UNIQUE_KEY, ids.uniqueKey());
    }
    if (deadLetter.route().isEmpty() && !MessageOrigin.isRetry(failed.topic())) {
      text = MessageProperties.remove(text, ROUTE); // ignore a value set by the producer
    }
    Message annotated =
        failed.toBuilder()
            .propertiesText(
                PropertyTrimmer.trim(text, MessageOrigin.deadLettersOf(application.name())))
            .build()
            .stamped(failed.queueOffset(), failed.position(), failed.storeTimeMs());
    Mutation.Append dead =
        redelivery.deadLetterOf(application.name(), annotated, ConsumerFailure.UNKNOWN);
    return deadLetter.route().isEmpty() ? dead : withAllInputsAsOrigin(dead, application);
  }

  /**
   * Records all inputs as origins of the dead letter. Joins and state may have put data from any
   * input into the event, so a user who is denied any input may not read the dead letter.
   */
  private static Mutation withAllInputsAsOrigin(Mutation.Append dead, ApplicationRow application) {
    String inputs =
        application.everyInput().stream()
            .filter(it -> !MessageOrigin.isRetry(it))
            .collect(Collectors.joining(" "));
    String text =
        MessageProperties.append(dead.message().propertiesText(), MessageOrigin.MADE_OF, inputs);
    return new Mutation.Append(
        dead.queue(), dead.message().toBuilder().propertiesText(text).build());
  }

  private Message original(ApplicationRow application, Commit.Letter deadLetter) {
    TaskName source = deadLetter.source();
    if (application.plan().inputs().contains(source.topic())) {
      QueueId queue = new QueueId(source.topic(), source.number());
      Optional<Message> found = MessageLookups.at(storage.log(), queue, deadLetter.offset());
      if (found.isPresent()) {
        return found.get();
      }
    }
    throw new StreamRejectedException(
        ("message %s of %s cannot be moved to the dead-letter topic: the message no longer"
                + " exists")
            .formatted(deadLetter.offset(), source),
        "The task continues if compaction removed the message, and is parked otherwise.");
  }

  /**
   * Builds a message from a repartitioned event, which belongs to no topic. The message names the
   * input topic that caused the event, because the permission to read a dead letter depends on its
   * original topic.
   */
  private static Message fromRepartitionedEvent(
      ApplicationRow application, Commit.Letter deadLetter, InetSocketAddress from) {
    List<String> inputs = application.plan().inputs();
    String origin = deadLetter.source().topic();
    String topic =
        inputs.contains(origin) && !MessageOrigin.isRetry(origin) ? origin : inputs.getFirst();
    return new MessageBuilder()
        .queue(new QueueId(topic, 0))
        .bornHost(from)
        .body(deadLetter.body())
        .propertiesText(MessageProperties.append("", ROUTE, checked(deadLetter.route())))
        .build();
  }

  /**
   * Returns where a resent dead letter re-enters the topology: the value of {@code ROUTE} for a
   * repartitioned event, and otherwise the original topic.
   */
  static String routeOf(Message message) {
    return message.property(ROUTE).or(() -> MessageOrigin.of(message)).orElse("");
  }

  /** Returns the text, or rejects it if it cannot be stored as a single property. */
  static String checked(String text) {
    if (text.length() > MAX_TEXT_LENGTH
        || text.indexOf('\u0001') >= 0
        || text.indexOf('\u0002') >= 0) {
      throw new StreamRejectedException(
          "a key, route or failure cause has more than "
              + MAX_TEXT_LENGTH
              + " characters, or contains U+0001 or U+0002",
          "Use a release of escrowmq-streams that is compatible with the server.");
    }
    return text;
  }
}
