package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.bodies.DecompressedBody;
import io.escrowmq.server.rest.fields.BodyFilter;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects messages by a search text and a condition on the body, and notes which bodies it could
 * not examine. For one request.
 */
final class MessageSelector implements Predicate<Message> {
  private static final int MAX_BODY_BYTES = 8 << 20;

  private final Optional<SearchText> search;
  private final Optional<BodyFilter> where;
  private final Set<String> notes = new TreeSet<>();
  private final Map<String, Boolean> fieldsSeen = new TreeMap<>();

  MessageSelector(@Nullable String search, @Nullable String where) {
    this.search = SearchText.of(search);
    this.where = Optional.ofNullable(where).filter(it -> !it.isBlank()).map(BodyFilter::parse);
  }

  boolean selectsAll() {
    return search.isEmpty() && where.isEmpty();
  }

  @Override
  public boolean test(Message message) {
    if (!selectsAll() && MaskedCopy.of(message).isPresent()) {
      notes.add("Masked fields and withheld bodies were not searched.");
    }
    return search.map(it -> contains(it, message)).orElse(true)
        && where.map(it -> matches(it, message)).orElse(true);
  }

  private boolean contains(SearchText text, Message message) {
    boolean found = text.isInKeysOrBody(message) || text.isInProperties(message);
    if (!found && SearchText.skipsPartOf(message)) {
      notes.add(
          "Some bodies were not searched completely: a text search reads the first 64 KiB, and decompresses only zlib.");
    }
    return found;
  }

  private boolean matches(BodyFilter filter, Message message) {
    DecompressedBody body = DecompressedBody.of(message, MAX_BODY_BYTES);
    Optional<Boolean> result =
        body.truncated() ? Optional.empty() : filter.matches(body.bytes(), fieldsSeen);
    if (result.isEmpty() && message.bodyLength() > 0) {
      notes.add("Some bodies were skipped, because they cannot be read as JSON or XML.");
    }
    return result.orElse(false);
  }

  Set<String> notes() {
    return notes;
  }

  /** Returns a note for each field of the condition that none of the examined bodies had. */
  List<String> notesOnAbsentFields() {
    return fieldsSeen.entrySet().stream()
        .filter(it -> !it.getValue())
        .map(it ->
            "The newest bodies have no field "
                + it.getKey()
                + ". A JSON path is case-sensitive and starts at the root, as in payer.iban.")
        .toList();
  }
}
