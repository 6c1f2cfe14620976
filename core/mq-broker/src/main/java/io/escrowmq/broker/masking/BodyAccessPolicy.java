package io.escrowmq.broker.masking;

import io.escrowmq.broker.audit.AccessAuditor;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.LateEvents;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rule for who sees message bodies. An application, which is a user without a role that may
 * consume the topic, sees the stored message. Every other user is an operator: the configured
 * fields are masked, and the read is audited. The role MAINTAIN and an unauthenticated caller see
 * no body. With the role UNMASK, a read in an {@link UnmaskScope} returns the stored message.
 * Thread-safe.
 */
public final class BodyAccessPolicy implements BodyAccess {
  private static final Duration AUDIT_INTERVAL = Duration.ofMinutes(5);

  /** The prefix of the server's own topics, which carry data of all topics. */
  private static final String SYSTEM_PREFIX = "EMQ_SYS_";

  private final Authority authority;
  private final MaskedFields masks;
  private final AuditLog audit;
  private final AccessAuditor auditor;
  private final UnmaskAuditor unmaskAuditor;
  private final Function<String, List<String>> jobInputs;

  /**
   * Creates the policy.
   *
   * @param jobInputs returns the topics that an SQL job has read; empty if the job is unknown. May
   *     block
   */
  public BodyAccessPolicy(
      Authority authority,
      MaskedFields masks,
      AuditLog audit,
      TimeSource time,
      Function<String, List<String>> jobInputs) {
    this.authority = authority;
    this.masks = masks;
    this.audit = audit;
    this.auditor = new AccessAuditor("message.read", AUDIT_INTERVAL, time);
    this.unmaskAuditor = new UnmaskAuditor(audit, time);
    this.jobInputs = jobInputs;
  }

  @Override
  public BodyAccess as(Caller caller) {
    return new CallerAccess(caller);
  }

  /**
   * Returns the fields to mask in data from these topics. Data of unknown origin gets the masks of
   * all topics.
   */
  private Set<String> fieldsOf(List<String> topics) {
    boolean unknownOrigin =
        topics.stream().allMatch(MessageOrigin::isRetryOrDeadLetter)
            || topics.stream()
                .anyMatch(it -> it.startsWith(SYSTEM_PREFIX) || it.equals(SagaDesk.TOPIC));
    return (unknownOrigin ? masks.all() : topics.stream().flatMap(masks::of))
        .collect(Collectors.toSet());
  }

  private static List<String> topicsOf(Message message) {
    return concat(message.topic(), MessageOrigin.all(message));
  }

  private static List<String> concat(String topic, List<String> others) {
    return Stream.concat(Stream.of(topic), others.stream()).toList();
  }

  private final class CallerAccess implements BodyAccess {
    private final Caller caller;

    /** Null if the caller sees no bodies. */
    private final @Nullable Principal reader;

    /** Present if the caller has asked to unmask, and may do so. */
    private final Optional<String> unmaskReason;

    private final Map<String, List<String>> inputsByJob = new ConcurrentHashMap<>();

    CallerAccess(Caller caller) {
      this.caller = caller;
      Optional<Principal> user = caller.currentPrincipal(authority);
      this.reader = user.filter(it -> !it.isDeniedBodies()).orElse(null);
      this.unmaskReason = user.filter(it -> it.has(Role.UNMASK)).flatMap(_ -> UnmaskScope.reason());
    }

    @Override
    public BodyAccess as(Caller other) {
      return new CallerAccess(other);
    }

    @Override
    public Message show(Message message) {
      if (!Withheld.isShown(message) || isApplicationOf(message.topic())) {
        return message;
      }
      if (auditIfUnmasking(
          List.of(message.topic()),
          Map.of("queue", message.queue(), "offset", message.queueOffset()))) {
        return message;
      }
      if (reader == null) {
        return MessageMasker.withhold(message);
      }
      Set<String> fields = fieldsIn(message);
      recordRead(
          message.topic(),
          Map.of(
              "queue",
              message.queue(),
              "offset",
              message.queueOffset(),
              "masked",
              !fields.isEmpty()));
      return fields.isEmpty() ? message : MessageMasker.mask(message, fields);
    }

    @Override
    public Optional<String> showJson(String topic, List<String> sources, String json) {
      if (json.isEmpty() || json.equals("null") || auditIfUnmasking(List.of(topic), Map.of())) {
        return Optional.of(json);
      }
      if (reader == null) {
        return Optional.empty();
      }
      Set<String> fields = fieldsOf(concat(topic, sources));
      recordRead(topic, Map.of("masked", !fields.isEmpty()));
      return fields.isEmpty() ? Optional.of(json) : new JsonMasker(fields).mask(json);
    }

    @Override
    public boolean showsErrors(List<String> topics) {
      return !restricts(topics) || auditIfUnmasking(topics, Map.of());
    }

    /** Ignores a request to unmask, because the result also guards copies and consumption. */
    @Override
    public boolean restricts(List<String> topics) {
      boolean application = !topics.isEmpty() && topics.stream().allMatch(this::isApplicationOf);
      return reader == null
          || (!application
              && (!fieldsOf(topics).isEmpty()
                  || inputsOfLateRows(topics)
                      .anyMatch(it -> !it.isEmpty() && !fieldsOf(it).isEmpty())));
    }

    @Override
    public void requireCopyable(Message message, String targetTopic) {
      Set<String> revealed = new TreeSet<>(fieldsIn(message));
      revealed.removeAll(fieldsOf(List.of(targetTopic)));
      if (!revealed.isEmpty() && !isApplicationOf(message.topic())) {
        throw new BrokerException(
            ErrorCode.NO_PERMISSION,
            "a copy in topic " + targetTopic + " would show the masked fields " + revealed,
            "Choose a topic in which escrowmq.security.masked-fields masks these fields too.");
      }
    }

    /**
     * A late row inherits the masks of its job's inputs, or of all topics if the job is unknown.
     */
    private Set<String> fieldsIn(Message message) {
      List<String> topics = topicsOf(message);
      Set<String> fields = new TreeSet<>(fieldsOf(topics));
      if (LateRows.isLate(message)
          && inputsOfLateRows(topics).anyMatch(it -> !fieldsOf(it).isEmpty())) {
        fields.add(LateRows.COLUMNS);
      }
      return fields;
    }

    private Stream<List<String>> inputsOfLateRows(List<String> topics) {
      return topics.stream()
          .flatMap(it -> LateEvents.applicationOf(it).stream())
          .map(job -> inputsByJob.computeIfAbsent(job, jobInputs));
    }

    /** Returns true, after storing the audit record, if this read is unmasked. */
    private boolean auditIfUnmasking(List<String> topics, Map<String, ?> details) {
      unmaskReason.ifPresent(
          reason -> unmaskAuditor.record(author(reason), String.join(",", topics), details));
      return unmaskReason.isPresent();
    }

    private boolean isApplicationOf(String topic) {
      return reader != null
          && reader.roles().isEmpty()
          && reader
              .refusal(new Need(Resource.topic(topic), Action.SUB), caller.address())
              .isEmpty();
    }

    private void recordRead(String topic, Map<String, ?> details) {
      auditor.record(() -> audit, author(""), topic, details);
    }

    private Author author(String reason) {
      Author current = Author.current();
      String from =
          current.user().isEmpty() ? "client@" + caller.address().getHostAddress() : current.from();
      return Author.of(caller.userName(), from, reason);
    }
  }
}
