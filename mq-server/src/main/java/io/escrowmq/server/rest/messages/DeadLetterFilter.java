package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects dead letters.
 *
 * @param topic the original topic; null for all
 * @param search a case-insensitive substring of the unique id, keys, tag or uncompressed body; null
 *     for all
 * @param error a case-insensitive substring of {@code class: message} of the consumer's exception;
 *     null for all
 * @param notes receives a note if a dead letter may have failed to match only because of a mask
 */
record DeadLetterFilter(
    @Nullable String topic, @Nullable String search, @Nullable String error, Consumer<String> notes)
    implements Predicate<Message> {

  DeadLetterFilter {
    topic = topic == null || topic.isBlank() ? null : topic;
    search = search == null || search.isBlank() ? null : search;
    error = error == null || error.isBlank() ? null : error.toLowerCase(Locale.ROOT);
  }

  DeadLetterFilter(@Nullable String topic, @Nullable String search, @Nullable String error) {
    this(topic, search, error, _ -> {});
  }

  /** Returns a filter whose notes become the member {@code leftOut} of the response. */
  DeadLetterFilter reportingTo(RestCaller caller) {
    return new DeadLetterFilter(topic, search, error, caller.current().refusals());
  }

  boolean matchesAll() {
    return topic == null && search == null && error == null;
  }

  @Override
  public boolean test(Message message) {
    return (topic == null || topic.equals(origin(message)))
        && (error == null || hasError(message, error))
        && (search == null || hasText(message, search));
  }

  private boolean hasError(Message message, String wanted) {
    boolean found = errorText(message).contains(wanted);
    if (!found && failure(message).exceptionMessage().equals(MaskedCopy.WITHHELD_TEXT)) {
      notes.accept(
          "withheld error texts were not searched, only their exception classes; unmask to search them");
    }
    return found;
  }

  private boolean hasText(Message message, String wanted) {
    boolean found = new SearchText(wanted).isInKeysOrBody(message);
    if (!found && MaskedCopy.of(message).isPresent()) {
      notes.accept("masked fields and withheld bodies were not searched; unmask to search them");
    }
    return found;
  }

  /**
   * Returns the original topic of the dead letter, or its current topic if the original is not
   * recorded.
   */
  static String origin(Message message) {
    return MessageOrigin.of(message).orElseGet(message::topic);
  }

  /** Returns the consumer's exception, or else the cause that a stream application recorded. */
  static ConsumerFailure failure(Message message) {
    ConsumerFailure reported = ConsumerFailure.of(message.propertiesText());
    return reported.equals(ConsumerFailure.UNKNOWN)
        ? new ConsumerFailure("", message.property("EMQ_STREAM_CAUSE").orElse(""))
        : reported;
  }

  private static String errorText(Message message) {
    ConsumerFailure failure = failure(message);
    // The notice is the same in all masked dead letters, so a word from it would select them all.
    String text = failure.exceptionMessage().replace(MaskedCopy.WITHHELD_TEXT, "");
    return (failure.exceptionClass() + ": " + text).toLowerCase(Locale.ROOT);
  }
}
