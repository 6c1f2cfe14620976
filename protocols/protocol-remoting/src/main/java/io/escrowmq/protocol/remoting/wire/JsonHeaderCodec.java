package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.ByteBufUtil;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Encodes and decodes the JSON header (Apache RocketMQ remoting protocol, header encoding 0): an
 * object with {@code code}, {@code language} (a name), {@code version}, {@code opaque}, {@code
 * flag}, {@code remark}, {@code extFields} (a map of strings) and {@code serializeTypeCurrentRPC}.
 * Absent members take the defaults of the official implementation; unknown members are skipped.
 */
final class JsonHeaderCodec {
  private JsonHeaderCodec() {}

  static RemotingCommand decode(ByteBuf header, FrameLimits limits) {
    RemotingCommand decoded = FastJsonHeaderDecoder.decode(header, limits);
    return decoded == null ? decodeAny(header, limits) : decoded;
  }

  /** Decodes any header. The fallback for headers that the fast decoder does not support. */
  static RemotingCommand decodeAny(ByteBuf header, FrameLimits limits) {
    return read(() -> LenientJsonParser.parser(ByteBufUtil.getBytes(header)), limits);
  }

  /** Decodes a header of any length without copying it, skipping the fields and the remark. */
  static RemotingCommand decodeFixedFields(ByteBuf header) {
    return read(() -> LenientJsonParser.parser(new ByteBufInputStream(header)), null);
  }

  private static RemotingCommand read(Supplier<JsonParser> open, @Nullable FrameLimits limits) {
    try (JsonParser parser = open.get()) {
      return new Reader(parser, limits).read();
    } catch (JacksonException e) {
      throw new ProtocolException(
          Fault.BAD_HEADER,
          "the JSON header cannot be read" + LenientJsonParser.errorLocation(e),
          e);
    }
  }

  static void encode(RemotingCommand command, ByteBuf out) {
    if (!AsciiJsonHeaderEncoder.encode(command, out)) {
      encodeAny(command, out);
    }
  }

  /** Encodes any header. The fallback for headers that the fast ASCII encoder does not support. */
  static void encodeAny(RemotingCommand command, ByteBuf out) {
    Map<String, String> fields = new LinkedHashMap<>(command.extFields());
    fields.values().removeIf(Objects::isNull);
    Object header =
        JsonWriter.object(
            "code", command.code(),
            "extFields", command.extFields().isEmpty() ? null : fields,
            "flag", command.flag(),
            "language", command.language().name(),
            "opaque", command.opaque(),
            "remark", command.remark(),
            "serializeTypeCurrentRPC", "JSON",
            "version", command.version());
    ByteBufUtil.writeUtf8(out, JsonWriter.text(header));
  }

  /** Collects the members of one header. */
  private static final class Reader {
    private final JsonParser parser;

    /** Null if the fields and the remark are to be skipped. */
    private final @Nullable FrameLimits limits;

    private int code;
    private ClientLanguage language = ClientLanguage.JAVA;
    private int version;
    private int opaque;
    private int flag;
    private @Nullable String remark;
    private Map<String, String> fields = Map.of();

    Reader(JsonParser parser, @Nullable FrameLimits limits) {
      this.parser = parser;
      this.limits = limits;
    }

    RemotingCommand read() {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw invalidHeader("the JSON header is not an object");
      }
      boolean codeSeen = false;
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        parser.nextToken();
        codeSeen |= name.equals("code");
        member(name);
      }
      if (!parser.hasToken(JsonToken.END_OBJECT)) {
        throw invalidHeader("the JSON header is not closed");
      }
      if (!codeSeen) {
        throw invalidHeader("the JSON header has no member 'code'");
      }
      return new RemotingCommand(
          code, language, version, opaque, flag, remark, fields, HeaderEncoding.JSON);
    }

    private void member(String name) {
      switch (name) {
        case "code" -> code = RequestCodes.restore(number(name));
        case "version" -> version = number(name);
        case "opaque" -> opaque = number(name);
        case "flag" -> flag = number(name);
        case "language" -> language = language();
        default -> {
          if (limits == null || !text(name, limits)) {
            parser.skipChildren();
          }
        }
      }
    }

    private boolean text(String name, FrameLimits limits) {
      switch (name) {
        case "remark" -> remark = text(name);
        case "extFields" -> fields = fields(limits.maxExtFields());
        default -> {
          return false;
        }
      }
      return true;
    }

    private int number(String name) {
      return switch (parser.currentToken()) {
        case VALUE_NUMBER_INT -> parser.getIntValue();
        case VALUE_NULL -> 0;
        case VALUE_STRING -> parse(name, parser.getString());
        default ->
            throw invalidHeader("the member '" + name + "' of the JSON header is not a number");
      };
    }

    private static int parse(String name, String text) {
      try {
        return Integer.parseInt(text);
      } catch (NumberFormatException e) {
        throw new ProtocolException(
            Fault.BAD_HEADER, "the member '" + name + "' of the JSON header is not a number", e);
      }
    }

    private ClientLanguage language() {
      if (parser.hasToken(JsonToken.VALUE_NUMBER_INT)) {
        return ClientLanguage.ofCode(parser.getIntValue());
      }
      String name = text("language");
      return name == null ? ClientLanguage.OTHER : ClientLanguage.ofName(name);
    }

    private @Nullable String text(String name) {
      JsonToken token = parser.currentToken();
      if (token == JsonToken.VALUE_NULL) {
        return null;
      }
      if (token == null || !token.isScalarValue()) {
        throw invalidHeader("the member '" + name + "' of the JSON header is not text");
      }
      return parser.getString();
    }

    private Map<String, String> fields(int maxFields) {
      if (parser.hasToken(JsonToken.VALUE_NULL)) {
        return Map.of();
      }
      if (!parser.hasToken(JsonToken.START_OBJECT)) {
        throw invalidHeader("the member 'extFields' of the JSON header is not an object");
      }
      Map<String, String> read = HashMap.newHashMap(32);
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        if (read.size() == maxFields) {
          throw invalidHeader("the header has more than " + maxFields + " fields");
        }
        parser.nextToken();
        String value = text(name);
        if (value != null) {
          read.put(name, value);
        }
      }
      return read;
    }

    private static ProtocolException invalidHeader(String message) {
      return new ProtocolException(Fault.BAD_HEADER, message);
    }
  }
}
