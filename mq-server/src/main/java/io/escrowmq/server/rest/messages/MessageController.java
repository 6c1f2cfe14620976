package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.messages.OffsetIds;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Finds visible messages: the newest ones, those with a key or id, or the one at an offset. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/messages")
record MessageController(BrokerResolver brokers, TimeSource time) {

  private static final int MAX_LIMIT = 500;
  static final int DEFAULT_KEY_LIMIT = 32;

  /**
   * A page of messages.
   *
   * @param complete false if there are more; continue with {@code nextCursor}. Also false if a part
   *     of the topic is unreadable
   * @param scanned the number of messages that were scanned for this response; only with {@code
   *     search} or {@code where}
   * @param remaining an upper bound of the messages that are still to be scanned; only with {@code
   *     scanned}
   * @param backTo the store time of the oldest scanned message; only with {@code scanned}
   * @param note names the messages that were not searched, if there are any
   */
  record Messages(
      List<MessageView> messages,
      boolean complete,
      @Nullable String nextCursor,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long scanned,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long remaining,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Instant backTo,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String note) {

    /** Creates a page that is complete unless there is a cursor. */
    Messages(List<MessageView> messages, @Nullable String nextCursor) {
      this(messages, nextCursor == null, nextCursor, null, null, null, null);
    }
  }

  /**
   * The query for messages.
   *
   * @param topic the topic to search
   * @param key one of a message's keys, or several consecutive ones with spaces
   * @param id a unique id or an offset message id
   * @param queue without key and id, the queue to read; all queues if absent
   * @param offset with a queue, the offset from which to read in queue order; if absent, messages
   *     are listed newest first
   * @param from the earliest store time: ISO-8601, milliseconds since the epoch, a date, or an age
   *     such as {@code 12h}
   * @param to the latest store time
   * @param search a case-insensitive substring of the unique id, the keys, the tag, a property
   *     written as {@code name=value}, or the first 64 KiB of the uncompressed body. Results are
   *     newest first, and a page may be empty without being the last
   * @param where a condition on the fields of a JSON or XML body, such as {@code payer.iban =
   *     'DE89'}; paged like {@code search}
   * @param archive false to look up a key or id only among the local messages
   */
  record MessageQuery(
      @Nullable String topic,
      @Nullable String key,
      @Nullable String id,
      @Nullable Integer queue,
      @Nullable Long offset,
      @Nullable String from,
      @Nullable String to,
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable String where,
      @Nullable Boolean archive) {}

  /**
   * Finds visible messages by key, by unique id, or by the position in an offset message id.
   * Without these parameters, lists the newest messages of a topic, or those from an offset on.
   */
  @GetMapping
  @MergedBy(MessagePageMerge.class)
  Messages find(MessageQuery request) {
    requireOneMethod(request);
    if (request.id() != null) {
      Message message =
          byId(request.id(), request.topic(), index(request))
              .orElseThrow(() -> NotFoundErrors.message("the id " + request.id()));
      return new Messages(List.of(MessageView.withBody(message)), null);
    }
    if (request.key() != null) {
      return byKey(request);
    }
    if (request.topic() == null) {
      throw invalid("The request needs a 'topic' or an 'id'");
    }
    return new TopicBrowser(brokers.current(), time)
        .browse(brokers.topic(request.topic()), request);
  }

  /**
   * Returns a message with a preview of its body.
   *
   * @param topic the message's topic
   * @param queue the number of the message's queue
   * @param offset the message's offset in the queue
   */
  @GetMapping("/{topic}/{queue}/{offset}")
  @MergedBy(MergeFunction.OnlyMatch.class)
  MessageView show(@PathVariable String topic, @PathVariable int queue, @PathVariable long offset) {
    Message found = TopicBrowser.existing(brokers.current().offsets(), topic, queue, offset);
    return MessageView.detailed(found);
  }

  private static void requireOneMethod(MessageQuery request) {
    if (request.key() != null && request.id() != null) {
      throw invalid("'key' and 'id' are mutually exclusive");
    }
    if ((request.search() != null || request.where() != null)
        && (request.key() != null || request.id() != null)) {
      throw invalid(
          "'%s' scans messages, while 'key' and 'id' look them up: use only one of the three"
              .formatted(request.search() == null ? "where" : "search"));
    }
  }

  private TieredIndex index(MessageQuery request) {
    return Objects.requireNonNullElse(request.archive(), true)
        ? new TieredIndex(brokers.current().offsets()::find)
        : localIndex();
  }

  private TieredIndex localIndex() {
    OffsetServices offsets = brokers.current().offsets();
    return new TieredIndex(
        query -> query.continuesInArchive() ? ArchiveTier.NONE.find(query) : offsets.find(query));
  }

  private Messages byKey(MessageQuery request) {
    String topic = request.topic();
    if (topic == null) {
      throw invalid("A search by key needs 'topic'");
    }
    MessageIndex.Query query = query(topic, request);
    try {
      return page(BrokerExceptions.translate(() -> index(request).find(query)));
    } catch (BrokerException e) {
      List<MessageView> local =
          e.code() == ErrorCode.STORE_UNAVAILABLE
              ? page(localIndex().find(query)).messages()
              : List.of();
      if (local.isEmpty()) {
        throw e;
      }
      return new Messages(
          local,
          false,
          null,
          null,
          null,
          null,
          "Only local messages are listed: " + e.getMessage() + ".");
    }
  }

  private static Messages page(MessageIndex.Answer answer) {
    String next =
        answer
            .continuation()
            .map(bytes -> Base64.getUrlEncoder().encodeToString(bytes.toArray()))
            .orElse(null);
    return new Messages(answer.messages().stream().map(MessageView::withBody).toList(), next);
  }

  private Optional<Message> byId(String id, @Nullable String topic, TieredIndex index) {
    OptionalLong position = OffsetIds.positionOf(id);
    if (position.isPresent()) {
      // An archived message has a known position only while it is cached, which must not change the
      // response.
      Optional<Message> found =
          brokers
              .current()
              .offsets()
              .at(position.getAsLong())
              .filter(it ->
                  brokers.archiveTier().estimatedStoreMs(it.queueId(), it.queueOffset()).isEmpty());
      if (found.filter(message -> topic == null || message.topic().equals(topic)).isPresent()) {
        return found;
      }
    }
    if (topic == null) {
      if (position.isPresent()) {
        return Optional.empty();
      }
      throw invalid("A search by unique id needs 'topic'");
    }
    MessageIndex.Query query =
        new MessageIndex.Query(
            topic, MessageIndex.Field.UNIQUE_ID, id, 0, Long.MAX_VALUE, 1, Optional.empty());
    return BrokerExceptions.translate(() -> index.findNewest(query)).stream().findFirst();
  }

  private MessageIndex.Query query(String topic, MessageQuery request) {
    int limit = request.limit() == null ? DEFAULT_KEY_LIMIT : request.limit();
    if (limit < 1 || limit > MAX_LIMIT) {
      throw invalid("'limit' must be from 1 to " + MAX_LIMIT + ", not " + limit);
    }
    return new MessageIndex.Query(
        topic,
        MessageIndex.Field.KEY,
        Objects.requireNonNullElse(request.key(), ""),
        TimeParameters.ms(time, "from", request.from(), 0),
        TimeParameters.lastMs(time, request.from(), request.to()),
        limit,
        Optional.ofNullable(request.cursor())
            .filter(it -> !it.isEmpty())
            .map(MessageController::cursor));
  }

  private static Bytes cursor(String text) {
    try {
      return Bytes.wrap(Base64.getUrlDecoder().decode(text.getBytes(StandardCharsets.US_ASCII)));
    } catch (IllegalArgumentException e) {
      throw invalid("'cursor' was not issued by this API");
    }
  }

  private static ApiException invalid(String text) {
    return ApiException.invalid(
        text, "Use ?topic=T, ?topic=T&key=K, ?topic=T&id=UNIQUE_ID or ?id=OFFSET_MESSAGE_ID.");
  }
}
