package io.escrowmq.server.overview;

import io.escrowmq.broker.history.FindingAcknowledgements.Acknowledgement;
import io.escrowmq.broker.history.FindingAcknowledgements.SeenFinding;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Collects the data of a {@link Finding}, which describes the values. The code, the subject, the
 * topic and the qualifier identify the finding on all brokers. Not thread-safe.
 */
final class FindingDraft {

  private final Code code;
  private final @Nullable CountedText countedText;
  private final DetailsLink link;
  private @Nullable String subject;
  private @Nullable String topic;
  private String qualifier = "";
  private String idPrefix;
  private @Nullable Long count;
  private @Nullable Long sinceMs;
  private @Nullable String text;
  private @Nullable FindingOccurrence occurrence;
  private boolean urgent = true;
  private boolean local;

  private FindingDraft(Code code, @Nullable CountedText countedText, DetailsLink link) {
    this.code = code;
    this.countedText = countedText;
    this.idPrefix = code.name();
    this.link = link;
    this.local = code.scope() == Finding.Scope.LOCAL;
  }

  /** Starts a finding that needs a {@link #text}. */
  static FindingDraft of(Code code, DetailsLink link) {
    return new FindingDraft(code, null, link);
  }

  /** Starts a finding that needs a {@link #count}. */
  static FindingDraft of(CountedText text, DetailsLink link) {
    return new FindingDraft(text.code(), text, link);
  }

  /**
   * Starts the finding about a failing or degraded store. Every broker reports a degraded member,
   * so those reports are one finding. The remedy identifies it, because the reason has readings.
   */
  static FindingDraft ofHealth(NodeHealth health) {
    FindingDraft draft = of(Code.STORE_FAILING, DetailsLink.CLUSTER);
    if (health.canSend()) {
      draft.local = false;
      draft.qualifier = health.remedy();
    }
    return draft.text(health.reason() + ". " + health.remedy());
  }

  Code code() {
    return code;
  }

  /** Whether the text has the words, and not only as the beginning of a longer name. */
  boolean mentions(String words) {
    return text != null
        && Pattern.compile(Pattern.quote(words) + "(?![\\w-])").matcher(text).find();
  }

  FindingDraft subject(@Nullable String subject) {
    this.subject = subject;
    return this;
  }

  FindingDraft topic(String topic) {
    this.topic = topic;
    return this;
  }

  /** Distinguishes findings with the same code and subject by something other than a topic. */
  FindingDraft qualifier(String qualifier) {
    this.qualifier = qualifier;
    return this;
  }

  /**
   * Derives the id from this name instead of the code. Stored acknowledgements refer to ids, so the
   * name of a finding about the past must not change.
   */
  FindingDraft idPrefix(String name) {
    this.idPrefix = name;
    return this;
  }

  String idPrefix() {
    return idPrefix;
  }

  FindingDraft count(@Nullable Long count) {
    this.count = count;
    return this;
  }

  FindingDraft since(@Nullable Long sinceMs) {
    this.sinceMs = sinceMs;
    return this;
  }

  FindingDraft text(String text) {
    this.text = text;
    return this;
  }

  /** Lowers the code's severity to {@code LOOK} unless the condition holds. */
  FindingDraft urgentOnlyIf(boolean condition) {
    this.urgent = condition;
    return this;
  }

  /** Makes this a finding about the past. {@link PastInspection} must list its code. */
  FindingDraft past(FindingOccurrence occurrence) {
    this.occurrence = occurrence;
    return this;
  }

  String idOn(String broker) {
    return FindingIds.of(
        idPrefix,
        local ? broker : "",
        Objects.requireNonNullElse(subject, ""),
        Objects.requireNonNullElse(topic, qualifier),
        link.page());
  }

  /** Describes a finding about the past for its acknowledgement. */
  SeenFinding seenOn(String broker, long atMs) {
    return new SeenFinding(
        idOn(broker),
        code.name(),
        Objects.requireNonNullElse(subject, ""),
        Objects.requireNonNullElse(topic, ""),
        Objects.requireNonNullElse(count, 0L),
        Objects.requireNonNull(occurrence).mark(),
        atMs);
  }

  /**
   * Returns the finding of a broker.
   *
   * @param nameInCommand the value of {@code --broker} in the command; empty to omit the option
   * @param acknowledgements finds the latest acknowledgement by a finding's id
   */
  Finding build(
      String broker,
      Optional<String> nameInCommand,
      Function<String, Optional<Acknowledgement>> acknowledgements) {
    String id = idOn(broker);
    Optional<Finding.Acknowledged> acknowledged =
        Optional.ofNullable(occurrence)
            .flatMap(it -> acknowledgements.apply(id).filter(it::isCoveredBy))
            .map(it ->
                new Finding.Acknowledged(Instant.ofEpochMilli(it.atMs()), it.user(), it.note()));
    Finding.State state =
        acknowledged.isPresent() ? Finding.State.ACKNOWLEDGED : Finding.State.OPEN;
    return new Finding(
        id,
        code,
        urgent && acknowledged.isEmpty() ? code.severity() : Severity.LOOK,
        count,
        subject,
        topic,
        sinceMs == null ? null : Instant.ofEpochMilli(sinceMs),
        text != null
            ? text
            : Objects.requireNonNull(countedText)
                .format(subject, topic, Objects.requireNonNull(count)),
        link.page(),
        "./mq " + nameInCommand.map(link::commandFor).orElse(link.command()),
        occurrence == null ? null : state,
        acknowledged.orElse(null));
  }
}
