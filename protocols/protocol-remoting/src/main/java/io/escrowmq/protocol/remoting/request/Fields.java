package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to the header fields of one request; a problem is reported with the field's name. An
 * empty field is an absent one.
 */
public final class Fields {
  /** First release whose JSON reader needs quoted numeric keys: 4.9.4, as an ordinal. */
  private static final int QUOTED_KEYS_SINCE = 401;

  private final RemotingCommand command;
  private final JsonObject body;

  Fields(RemotingCommand command, JsonObject body) {
    this.command = command;
    this.body = body;
  }

  /** The object that some tools send besides; else an empty one. */
  public JsonObject body() {
    return body;
  }

  /** What is asked. */
  public int code() {
    return command.code();
  }

  /** Whether the client waits for no answer. */
  public boolean oneWay() {
    return command.oneWay();
  }

  /** Whether the answer must be standard JSON: the client is 4.9.4 or newer, or asked for it. */
  public boolean wantsQuotedKeys() {
    return command.version() >= QUOTED_KEYS_SINCE || flag("acceptStandardJsonOnly", false);
  }

  /** All of them, as they came. */
  public Map<String, String> all() {
    return command.extFields();
  }

  public @Nullable String textOrNull(String name) {
    String value = command.extFields().get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  public String textOr(String name, String absent) {
    String value = textOrNull(name);
    return value == null ? absent : value;
  }

  public String text(String name) {
    String value = textOrNull(name);
    if (value == null) {
      throw bad(name, "is missing", null);
    }
    return value;
  }

  public int number(String name) {
    return narrow(name, longNumber(name));
  }

  public int numberOr(String name, int absent) {
    return narrow(name, longOr(name, absent));
  }

  public long longNumber(String name) {
    return parse(name, text(name));
  }

  public long longOr(String name, long absent) {
    String value = textOrNull(name);
    return value == null ? absent : parse(name, value);
  }

  public boolean flag(String name, boolean absent) {
    String value = textOrNull(name);
    return value == null ? absent : Boolean.parseBoolean(value);
  }

  private int narrow(String name, long value) {
    if (value != (int) value) {
      throw bad(name, "is " + value + ", which does not fit 32 bits", null);
    }
    return (int) value;
  }

  private long parse(String name, String value) {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw bad(name, "is not a whole number", e);
    }
  }

  private ProtocolException bad(String name, String why, @Nullable Throwable cause) {
    return new ProtocolException(
        Fault.BAD_FIELD,
        "request %s refused: the header field '%s' %s".formatted(command.code(), name, why)
            + "; send it as the RocketMQ remoting protocol describes",
        cause);
  }
}
