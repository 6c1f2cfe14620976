package io.escrowmq.broker.intake;

import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.messages.DerivedMessageIds;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SagaChecks;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Converts rows of an intake table into messages, with the same validation and encoding as for
 * messages that clients send.
 */
public final class IntakeRowConverter {

  private static final String PRODUCER_GROUP = "escrowmq-intake";

  /**
   * The number of low bits of the row id that go into a unique key. The enqueue time occupies the
   * bits above them.
   */
  private static final int ID_BITS = 20;

  private final BrokerSettings settings;
  private final TopicManager topicManager;
  private final SendRequestEncoder encoder;
  private final MessageAdmission admission;

  public IntakeRowConverter(
      BrokerSettings settings,
      TopicManager topicManager,
      SendRequestEncoder encoder,
      MessageAdmission admission) {
    this.settings = settings;
    this.topicManager = topicManager;
    this.encoder = encoder;
    this.admission = admission;
  }

  /**
   * An admitted row and the write that stores its message.
   *
   * @param forward present if another shard performs that write
   */
  record PlannedRow(
      IntakeRow row, AdmittedMessage.MessageWrite write, Optional<ForwardedMessage> forward) {}

  /**
   * Validates a row and converts it into the write of a message. Blocks while creating a missing
   * topic, if the settings allow automatic creation.
   *
   * @param source the id of the row's source table
   * @return empty if the row must wait
   * @throws BrokerException if the row cannot be sent: permanently if the code's kind is {@link
   *     ErrorCode.Kind#USER}, otherwise temporarily
   */
  Optional<PlannedRow> plan(IntakeRow row, long source, IntakeRouter.Round round) {
    return BrokerExceptions.translate(() -> {
      if (!row.defect().isEmpty()) {
        throw BrokerExceptions.illegalMessage(row.defect(), "Correct the row.");
      }
      SendRequest request = request(row, text(row, uniqueKey(source, row)));
      return round
          .route(request, row.orderingKey())
          .map(route -> {
            AdmittedMessage admitted =
                admission.admit(request, route.topic(), route.queue(), SendOrigin.INTAKE);
            AdmittedMessage.MessageWrite write = round.stamped(admitted, route).toWrite();
            return new PlannedRow(
                row,
                write,
                round.isLocal(route)
                    ? Optional.empty()
                    : Optional.of(
                        new ForwardedMessage(
                            route.shard(), write.message(), admitted.deliverAtMs())));
          });
    });
  }

  /**
   * Returns the unique key of a row, the same value that the SQL function {@code escrowmq_send}
   * returns to the application. The key includes the enqueue time because row ids can be reused
   * (see {@link io.escrowmq.spi.storage.MovedRows}), and consumers would then mistake a new message
   * for a duplicate.
   */
  public static String uniqueKey(long source, IntakeRow row) {
    long number = row.enqueuedAtMs() << ID_BITS | row.id() & (1L << ID_BITS) - 1;
    HexFormat hex = HexFormat.of();
    return (hex.toHexDigits(source) + hex.toHexDigits(number)).toUpperCase(Locale.ROOT);
  }

  /** Returns the row's topic and, if the row starts a saga, the topics to which the saga sends. */
  public List<String> topicsOf(IntakeRow row) {
    List<String> all = new ArrayList<>(List.of(row.topic()));
    if (row.defect().isEmpty()) {
      all.addAll(SagaChecks.topicsOf(row.topic(), row.body(), 0, topicManager));
    }
    return all;
  }

  private static String text(IntakeRow row, String key) {
    Map<String, String> all = new LinkedHashMap<>(row.properties());
    if (!row.orderingKey().isEmpty()) {
      all.put(PropertyNames.ORDERING_KEY, row.orderingKey());
    }
    if (row.deliverAtMs() > 0) {
      all.put(MessageProperties.DELIVER_AT_MS, Long.toString(row.deliverAtMs()));
    }
    checkDeliveryTime(all.getOrDefault(MessageProperties.DELIVER_AT_MS, "").strip());
    boolean derived =
        DerivedMessageIds.isDerived(all.getOrDefault(DerivedMessageIds.INTAKE_PROPERTY, ""));
    all.put(
        MessageProperties.UNIQUE_KEY,
        derived ? all.remove(DerivedMessageIds.INTAKE_PROPERTY) : key);
    all.forEach((name, value) -> {
      if (name.isEmpty() || containsSeparator(name) || containsSeparator(value)) {
        throw BrokerExceptions.illegalMessage(
            "a property has an empty name or contains a property separator (U+0001 or U+0002)",
            "Correct the row.");
      }
    });
    return MessageProperties.format(all);
  }

  /**
   * Rejects a numeric delivery time that is not plausible as epoch milliseconds. A value that is
   * not a number is rejected later, by message admission.
   */
  private static void checkDeliveryTime(String ms) {
    if (ms.matches("\\+?\\d{1,18}")) {
      long _ = EpochTimes.checkMs("deliver_at_ms", Long.parseLong(ms));
    }
  }

  private static boolean containsSeparator(String text) {
    return text.indexOf(MessageProperties.NAME_END) >= 0
        || text.indexOf(MessageProperties.VALUE_END) >= 0;
  }

  private SendRequest request(IntakeRow row, String text) {
    return new SendRequestBuilder(row.topic())
        .sender(PRODUCER_GROUP, "", encoder.storeHost(), row.enqueuedAtMs())
        .newTopic("", settings.topics().queues())
        .contents(text, row.body())
        .build();
  }
}
