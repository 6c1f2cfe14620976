package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.ListSearch;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.SortedPageMerge;
import io.escrowmq.server.rest.bodies.BodyPreview;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Messages that wait for their delivery time. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/delayed")
record DelayedController(BrokerResolver brokers) {

  /**
   * The filter for delayed messages.
   *
   * @param topic absent for all topics except retry topics, whose messages wait for redelivery
   * @param key one of the message's keys, or its unique id. A page may then be empty without being
   *     the last
   * @param search a case-insensitive substring of the topic, the keys or the unique id
   */
  record DelayedQuery(
      @Nullable String search,
      @Nullable String topic,
      @Nullable String key,
      @Nullable Integer limit,
      @Nullable String cursor) {
    boolean matches(MessageDesk.DelayedMessage message) {
      return hasKey(message)
          && ListSearch.matches(
              search,
              List.of(message.topic(), message.uniqueKey(), String.join(" ", message.keys())));
    }

    private boolean hasKey(MessageDesk.DelayedMessage message) {
      return key == null
          || key.isBlank()
          || message.keys().contains(key)
          || message.uniqueKey().equals(key);
    }
  }

  /**
   * A delayed message.
   *
   * @param id identifies the message while it waits
   */
  record DelayedView(
      String id, String topic, String uniqueId, List<String> keys, Instant heldAt, Instant dueAt) {

    static DelayedView of(MessageDesk.DelayedMessage it) {
      return new DelayedView(
          it.id(),
          it.topic(),
          it.uniqueKey(),
          it.keys(),
          Instant.ofEpochMilli(it.heldAtMs()),
          Instant.ofEpochMilli(it.dueAtMs()));
    }
  }

  /**
   * A page of delayed messages, soonest first.
   *
   * @param total the total number of delayed messages
   * @param scanned the number of messages that were scanned for this response
   * @param complete false if there are more; continue with {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Delayed(
      long total,
      List<DelayedView> messages,
      long scanned,
      boolean complete,
      @Nullable String nextCursor) {}

  /** Lists the messages that wait for their delivery time, soonest first. */
  @GetMapping
  @MergedBy(SoonestFirst.class)
  Delayed list(DelayedQuery query) {
    int limit = MessageRequestValidator.limit(query.limit());
    MessageDesk.DelayedPage page =
        read(
            query,
            query.key() == null && query.search() == null
                ? limit
                : MessageRequestValidator.MAX_LIMIT);
    if (page.messages().stream().filter(query::matches).count() > limit) {
      page = read(query, limit);
    }
    return new Delayed(
        page.total(),
        page.messages().stream().filter(query::matches).map(DelayedView::of).toList(),
        page.scanned(),
        page.cursor().isEmpty(),
        page.cursor().orElse(null));
  }

  private MessageDesk.DelayedPage read(DelayedQuery query, int maxMessages) {
    return brokers
        .current()
        .operations()
        .messageAdmin()
        .delayed(
            Optional.ofNullable(query.topic()).filter(it -> !it.isBlank()),
            Optional.ofNullable(query.cursor()).filter(it -> !it.isBlank()),
            maxMessages);
  }

  /** A delayed message with its properties and the beginning of its body. */
  record Details(
      DelayedView message, Map<String, String> properties, int bodyBytes, BodyPreview preview) {}

  /**
   * Returns a message that waits for its delivery time.
   *
   * @param id the message's {@code id} in the list
   */
  @GetMapping("/{id}")
  @MergedBy(MergeFunction.FirstMatch.class)
  Details show(@PathVariable String id) {
    HeldMessage held =
        brokers
            .current()
            .operations()
            .messageAdmin()
            .delayedMessage(id)
            .orElseThrow(() ->
                new ApiException(
                    HttpStatus.NOT_FOUND,
                    "MESSAGE_NOT_FOUND",
                    "No delayed message with the id " + id + " is waiting",
                    "The message may have been delivered or cancelled already."));
    Message message = held.message();
    return new Details(
        new DelayedView(
            id,
            message.topic(),
            message.uniqueKey().orElse(""),
            message.keys(),
            Instant.ofEpochMilli(held.entry().heldAtMs()),
            Instant.ofEpochMilli(held.entry().wakeAtMs())),
        MessageProperties.parse(message.propertiesText()),
        message.bodyLength(),
        BodyPreview.of(message, BodyPreview.SINGLE_PREVIEW_BYTES));
  }

  /** The result of a cancellation or of its preview. */
  record Cancellation(boolean applied, DelayedView message) {}

  /**
   * Cancels a delayed message, so that it is never delivered. Retries and the messages of committed
   * transactions cannot be cancelled.
   *
   * @param id the message's {@code id} in the list
   * @param preview true to check the request without changing anything
   */
  @DeleteMapping("/{id}")
  @RequiresRole(Role.OPERATE)
  @MergedBy(MergeFunction.FirstMatch.class)
  Cancellation cancel(
      @PathVariable String id, @RequestParam(defaultValue = "false") boolean preview) {
    return new Cancellation(
        !preview,
        DelayedView.of(brokers.current().operations().messageAdmin().cancelDelayed(id, preview)));
  }

  /** The result of an early delivery or of its preview. */
  record EarlyDelivery(boolean applied, DelayedView message) {}

  /**
   * Delivers a delayed message now, and not again at its delivery time. Retries and the messages of
   * sagas are refused.
   *
   * @param id the message's {@code id} in the list
   * @param preview true to check the request without changing anything
   */
  @PostMapping("/{id}/deliver")
  @RequiresRole(Role.OPERATE)
  @MergedBy(MergeFunction.FirstMatch.class)
  EarlyDelivery deliver(
      @PathVariable String id, @RequestParam(defaultValue = "false") boolean preview) {
    return new EarlyDelivery(
        !preview,
        DelayedView.of(brokers.current().operations().messageAdmin().deliverDelayed(id, preview)));
  }

  static final class SoonestFirst extends SortedPageMerge {
    SoonestFirst() {
      super("messages", MessageRequestValidator.limit(null), JsonFigures.byTime("dueAt"));
    }
  }
}
