package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import java.util.Optional;

/**
 * The enums of RocketMQ's requests, each with its constants in the order of their ordinals. Most
 * clients write a constant's name, and the C++ client writes its ordinal.
 */
public enum WireEnum {
  CONSUME_TYPE("consumeType", "CONSUME_ACTIVELY CONSUME_PASSIVELY CONSUME_POP"),
  MESSAGE_MODEL("messageModel", "BROADCASTING CLUSTERING"),
  CONSUME_FROM(
      "consumeFromWhere",
      "CONSUME_FROM_LAST_OFFSET CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST"
          + " CONSUME_FROM_MIN_OFFSET CONSUME_FROM_MAX_OFFSET CONSUME_FROM_FIRST_OFFSET"
          + " CONSUME_FROM_TIMESTAMP"),
  REQUEST_MODE("mode", "PULL POP"),
  BOUNDARY_TYPE("boundaryType", "LOWER UPPER"),
  INDEX_TYPE("indexType", "K U T"),
  KEY_ORDER("keyOrder", "NONE KEY KEY_OR_QUEUE"),
  REPORT_STEP("step", "ACQUIRE CONTINUE RELEASE LEASES");

  private final String field;
  private final String constants;

  WireEnum(String field, String constants) {
    this.field = field;
    this.constants = constants;
  }

  /** Returns the constant in a request's body, or refuses the request if the value is unknown. */
  public String read(JsonObject body, String absent) {
    String value = body.textOr(field, "");
    return require(value.isEmpty() ? absent : value, Fault.BAD_BODY);
  }

  /** Returns the constant in a request's header, or refuses the request if the value is unknown. */
  public String read(RequestFields header, String absent) {
    return require(header.textOr(field, absent), Fault.BAD_FIELD);
  }

  /** Like {@link #read(RequestFields, String)}, for a mandatory field. */
  public String read(RequestFields header) {
    return require(header.text(field), Fault.BAD_FIELD);
  }

  /** Returns the constant in a request's body; empty if the value is absent or unknown. */
  Optional<String> find(JsonObject body) {
    return body.optionalText(field).flatMap(this::constantOf);
  }

  private String require(String value, Fault fault) {
    return constantOf(value)
        .orElseThrow(() ->
            new ProtocolException(
                fault,
                "request refused: '%s' has an unknown value; send one of %s, or its position from 0"
                    .formatted(field, constants.replace(" ", ", "))));
  }

  private Optional<String> constantOf(String value) {
    String[] names = constants.split(" ", -1);
    for (int ordinal = 0; ordinal < names.length; ordinal++) {
      if (names[ordinal].equalsIgnoreCase(value) || Integer.toString(ordinal).equals(value)) {
        return Optional.of(names[ordinal]);
      }
    }
    return Optional.empty();
  }
}
