package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.MessageType;
import io.grpc.Metadata;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Limits the message types in a route to those that a client can parse. The official clients for
 * Java and C# reject a whole route that has an unknown type, and then cannot start. The other
 * official clients keep the types as numbers, and no client interprets the type of a received
 * message (source: the tagged releases of apache/rocketmq-clients).
 */
final class ClientMessageTypes {

  /** The first version that knows {@code PRIORITY}, by the header {@code x-mq-language}. */
  private static final Map<String, List<Integer>> FIRST_WITH_PRIORITY =
      Map.of("JAVA", List.of(5, 2, 0), "DOTNET", List.of(5, 2, 1));

  /** The start of a version, which may have a suffix such as {@code -rc1} or {@code +COMMIT}. */
  private static final Pattern NUMBERS = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})");

  private ClientMessageTypes() {}

  /** Returns those of the types that the client with these headers can parse. */
  static List<MessageType> parsable(List<MessageType> types, Metadata headers) {
    return parsesPriority(headers)
        ? types
        : types.stream().filter(type -> type != MessageType.PRIORITY).toList();
  }

  private static boolean parsesPriority(Metadata headers) {
    List<Integer> first =
        FIRST_WITH_PRIORITY.get(Objects.toString(headers.get(GrpcAuthenticator.LANGUAGE), ""));
    if (first == null) {
      return true;
    }
    Matcher version = NUMBERS.matcher(Objects.toString(headers.get(GrpcAuthenticator.VERSION), ""));
    // An unknown version counts as an early one, so that the client can at least start.
    if (!version.lookingAt()) {
      return false;
    }
    Integer[] numbers = new Integer[first.size()];
    Arrays.setAll(numbers, i -> Integer.valueOf(version.group(i + 1)));
    return Arrays.compare(numbers, first.toArray(Integer[]::new)) >= 0;
  }
}
