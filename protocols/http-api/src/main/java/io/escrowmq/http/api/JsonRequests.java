package io.escrowmq.http.api;

import io.escrowmq.json.reader.SpellingSuggestions;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.exc.PropertyBindingException;
import tools.jackson.databind.json.JsonMapper;

/** Binds request bodies to records, and describes binding errors to the client. Stateless. */
public final class JsonRequests {

  /** The hint for a malformed request. */
  public static final String HINT =
      "See docs/reference/http.md and docs/reference/rest.md, or GET /api/v1/openapi.json.";

  /**
   * The maximum number of JSON tokens. Each token becomes an object, so many short tokens would
   * take about fifty times the memory of the body.
   */
  private static final long MAX_TOKENS = 1_000_000;

  /**
   * The mapper for request bodies, with the same rules as the mapper that Spring configures for the
   * REST API.
   */
  public static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxTokenCount(MAX_TOKENS).build())
                  .build())
          .addModule(new RequiredPrimitivesModule())
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .build();

  private JsonRequests() {}

  /** Binds a request body, or throws an {@link HttpProblemException}. */
  public static <T> T read(byte[] body, Class<T> type) {
    if (body.length == 0) {
      throw refusal(null);
    }
    try {
      return Optional.ofNullable(MAPPER.readValue(body, type)).orElseThrow(() -> refusal(null));
    } catch (JacksonException e) {
      throw refusal(e);
    }
  }

  /** Returns the error for a body that could not be bound. The cause is null for an absent body. */
  public static HttpProblemException refusal(@Nullable JacksonException cause) {
    return switch (cause) {
      case PropertyBindingException unknown -> unknownMember(unknown);
      case null ->
          malformed(
              "The request body is missing or null", "Send a JSON object, such as {}. " + HINT);
      case DatabindException _, InputCoercionException _ -> wrongType(cause.getPath());
      default -> malformed("The request body is not valid JSON", HINT);
    };
  }

  /** Returns the parser's description of a syntax error, without its redacted source location. */
  public static String reasonOf(JacksonException cause) {
    return String.valueOf(cause.getOriginalMessage())
        .replaceFirst(" \\([^(]*\\[Source: REDACTED.*", "");
  }

  private static HttpProblemException unknownMember(PropertyBindingException e) {
    List<String> known =
        e.getKnownPropertyIds() == null
            ? List.of()
            : e.getKnownPropertyIds().stream().map(String::valueOf).sorted().toList();
    return malformed(
        "The request has an unknown member '" + e.getPropertyName() + "'",
        SpellingSuggestions.nearest(e.getPropertyName(), known)
            .map(nearest -> "Did you mean '" + nearest + "'?")
            .orElseGet(() -> "The valid members are: " + String.join(", ", known) + "."));
  }

  private static HttpProblemException wrongType(List<JacksonException.Reference> references) {
    String path =
        references.stream()
            .map(it -> it.getPropertyName() == null ? "" + it.getIndex() : it.getPropertyName())
            .collect(Collectors.joining("."));
    return malformed(
        (path.isEmpty() ? "The request" : "The member '" + path + "'")
            + " has a value of the wrong type",
        HINT);
  }

  /** Returns the error for a request whose body has the wrong structure. */
  public static HttpProblemException malformed(String message, String hint) {
    return new HttpProblemException(400, "INVALID_REQUEST", message, hint);
  }

  /** Returns the error for a body that is not in the format of its Content-Encoding. */
  public static HttpProblemException notCompressed(IOException cause) {
    return malformed(
        "The body cannot be decompressed as its Content-Encoding declares: "
            + Objects.requireNonNullElse(cause.getMessage(), "the data ends too early"),
        "Compress the whole body, or omit the header.");
  }

  /** Returns a member that must be present. */
  public static <T> T required(String name, @Nullable T value) {
    if (value == null) {
      throw HttpProblemException.missing(name);
    }
    requireUnicode(name, value);
    return value;
  }

  /**
   * Refuses unpaired surrogates in a string, list or map. UTF-8 would replace them with question
   * marks, so that different keys would become equal.
   */
  public static void requireUnicode(String name, @Nullable Object value) {
    switch (value) {
      case String text when hasUnpairedSurrogate(text) ->
          throw malformed(
              "The member '" + name + "' contains an unpaired surrogate",
              "Send binary data as Base64.");
      case List<?> list -> list.forEach(element -> requireUnicode(name, element));
      case Map<?, ?> map ->
          map.forEach((key, element) -> {
            requireUnicode(name, key);
            requireUnicode(String.valueOf(key), element);
          });
      case null, default -> {}
    }
  }

  private static boolean hasUnpairedSurrogate(String text) {
    return text.codePoints()
        .anyMatch(it -> it >= Character.MIN_SURROGATE && it <= Character.MAX_SURROGATE);
  }
}
