package io.escrowmq.json;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects the member names of one JSON object from the tokens that the mapper reads. */
final class ReceivedObject {
  static final ScopedValue<Reading> READING = ScopedValue.newInstance();

  // The values of JsonTokenId, which are the same in Jackson 2 and 3.
  private static final int START_OBJECT = 1;
  private static final int END_OBJECT = 2;
  private static final int START_ARRAY = 3;
  private static final int END_ARRAY = 4;
  private static final int NAME = 5;
  private static final int NULL = 11;

  /** The reading of one payload. */
  static final class Reading {
    final CheckedJson json;
    final PayloadOrigin origin;
    private @Nullable ReceivedObject current;

    Reading(CheckedJson json, PayloadOrigin origin) {
      this.json = json;
      this.origin = origin;
    }
  }

  final Reading reading = READING.get();
  final @Nullable ReceivedObject parent = reading.current;
  final List<String> names = new ArrayList<>();

  /** The members that are null, or that an unwrapped part has read. They have lost no value. */
  final List<String> settled = new ArrayList<>(0);

  /** The members that are empty arrays or objects. */
  final List<String> empty = new ArrayList<>(0);

  /** The members that the object or one of its unwrapped parts lacks. */
  final List<MemberCheck.Expected> absent = new ArrayList<>(0);

  /** Whether the members belong to the JSON object of the parent. */
  final boolean unwrapped;

  /** Whether the names may be values, because the object or an unwrapped part takes any member. */
  boolean hasKeys;

  private int depth;
  private int last;

  /** Starts at the object's first token, or after its type id. */
  ReceivedObject(int token, @Nullable String name, boolean unwrapped) {
    this.unwrapped = unwrapped;
    reading.current = this;
    last = token;
    if (token == NAME && name != null) {
      names.add(name);
    }
  }

  static boolean canStartAt(int token) {
    return token == START_OBJECT || token == NAME || token == END_OBJECT;
  }

  /**
   * Follows the parser to its next token, and returns whether that is the name of a member. A
   * nested value may have been read or skipped directly, up to its closing token.
   */
  boolean advance(int from, int to) {
    if (isEnd(from) && !isEnd(last)) {
      depth--;
    }
    if (isStart(to)) {
      depth++;
    } else if (isEnd(to)) {
      depth--;
    }
    if (depth == 0 && !names.isEmpty()) {
      onValueEnd(from, to);
    }
    last = to;
    return to == NAME && depth == 0;
  }

  private void onValueEnd(int from, int to) {
    if (to == NULL) {
      settled.add(names.getLast());
    } else if (isStart(from) && isEnd(to)) {
      empty.add(names.getLast());
    }
  }

  private static boolean isStart(int token) {
    return token == START_OBJECT || token == START_ARRAY;
  }

  private static boolean isEnd(int token) {
    return token == END_OBJECT || token == END_ARRAY;
  }

  /**
   * Checks the object once the mapper has read it, and returns the check for further objects.
   *
   * @param handled the class of the deserializer, which may be the builder of the value
   */
  MemberCheck close(
      @Nullable Object value,
      Class<?> handled,
      @Nullable MemberCheck known,
      Supplier<@Nullable List<JsonLibrary.Input>> inputs) {
    reading.current = parent;
    Class<?> type = value == null || handled.isInstance(value) ? handled : value.getClass();
    MemberCheck check =
        known == null ? new MemberCheck(reading.json.classOf(type), inputs.get()) : known;
    hasKeys |= reading.json.library.anySetters().contains(handled);
    if (unwrapped && parent != null) {
      parent.hasKeys |= hasKeys;
    }
    check.check(this, value);
    return check;
  }
}
