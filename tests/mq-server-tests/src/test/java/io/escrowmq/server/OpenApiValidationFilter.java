package io.escrowmq.server;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.springframework.core.Ordered;
import org.springframework.http.server.PathContainer;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.util.ContentCachingRequestWrapper;
import org.springframework.web.util.ContentCachingResponseWrapper;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Compares each response of a server with the OpenAPI document: status, media type and body. An
 * undeclared member is a violation. The body of a streamed response is not checked. An accepted
 * request must have its required members.
 */
final class OpenApiValidationFilter extends OncePerRequestFilter implements Ordered {

  private static final String DOCUMENT_ID = "urn:escrowmq:openapi";
  private static final int MAX_REQUEST_BYTES = 1 << 16;
  private static final JsonMapper JSON = new JsonMapper();
  private static final JsonNode DOCUMENT = strictDocument();
  private static final List<PathPattern> PATHS =
      DOCUMENT.path("paths").propertyNames().stream()
          .map(PathPatternParser.defaultInstance::parse)
          .sorted()
          .toList();
  private static final SchemaRegistry REGISTRY =
      SchemaRegistry.withDefaultDialect(
          SpecificationVersion.DRAFT_2020_12,
          it ->
              it.schemas(
                  Map.of(
                      DOCUMENT_ID,
                      withReferencesResolved(
                          JSON.createObjectNode()
                              .set("$defs", DOCUMENT.at("/components/schemas"))))));
  private static final Map<JsonNode, Schema> SCHEMAS = new ConcurrentHashMap<>();

  private final Set<String> violations = new ConcurrentSkipListSet<>();

  private static JsonNode strictDocument() {
    JsonNode document = JSON.readTree(EscrowServer.class.getResourceAsStream("/openapi.json"));
    document
        .at("/components/schemas")
        .valueStream()
        .filter(it -> it.has("properties"))
        .forEach(it -> ((ObjectNode) it).put("additionalProperties", false));
    return document;
  }

  private static String withReferencesResolved(JsonNode schema) {
    return schema.toString().replace("#/components/schemas/", DOCUMENT_ID + "#/$defs/");
  }

  Set<String> violations() {
    return violations;
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE + 2;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    JsonNode operation = operationOf(request).orElse(null);
    if (operation == null) {
      chain.doFilter(request, response);
    } else if (operation.at("/responses/200/content").valueStream().anyMatch(JsonNode::isEmpty)) {
      chain.doFilter(request, response);
      check(operation, response, new byte[0]);
    } else {
      ContentCachingResponseWrapper cached = new ContentCachingResponseWrapper(response);
      ContentCachingRequestWrapper read =
          new ContentCachingRequestWrapper(request, MAX_REQUEST_BYTES);
      chain.doFilter(read, cached);
      // This filter precedes the decompression.
      if (cached.getStatus() < 300 && request.getHeader("Content-Encoding") == null) {
        checkRequest(operation, read.getContentAsByteArray());
      }
      check(operation, cached, cached.getContentAsByteArray());
      cached.copyBodyToResponse();
    }
  }

  private static Optional<JsonNode> operationOf(HttpServletRequest request) {
    PathContainer path = PathContainer.parsePath(request.getRequestURI());
    return PATHS.stream()
        .filter(it -> it.matches(path))
        .map(it ->
            DOCUMENT
                .path("paths")
                .path(it.getPatternString())
                .path(request.getMethod().toLowerCase(Locale.ROOT)))
        .filter(JsonNode::isObject)
        .findFirst();
  }

  private void checkRequest(JsonNode operation, byte[] body) {
    JsonNode schema = operation.at("/requestBody/content/application~1json/schema");
    if (!schema.has("$ref") || body.length == 0 || body.length >= MAX_REQUEST_BYTES) {
      return;
    }
    // Finds the names in any character encoding, including UTF-16.
    String text = new String(body, StandardCharsets.ISO_8859_1).replace("\0", "");
    Stream.of(schema, DOCUMENT.at(schema.path("$ref").asString().substring(1)))
        .flatMap(it -> it.path("required").valueStream())
        .filter(it -> !text.contains(it.toString()))
        .forEach(it ->
            violations.add(operation.path("operationId").asString() + ": accepted without " + it));
  }

  private void check(JsonNode operation, HttpServletResponse response, byte[] body) {
    String place = operation.path("operationId").asString() + " " + response.getStatus() + ": ";
    JsonNode declared = declaredResponse(operation.path("responses"), response.getStatus());
    String type = Optional.ofNullable(response.getContentType()).orElse("").replaceFirst(";.*", "");
    JsonNode content = declared.path("content").path(type);
    if (declared.isMissingNode()) {
      violations.add(place + "undeclared status");
    } else if (content.isMissingNode() && !type.isEmpty()) {
      violations.add(place + "undeclared media type " + type);
    } else if (content.has("schema") && body.length > 0) {
      SCHEMAS
          .computeIfAbsent(
              content.get("schema"), it -> REGISTRY.getSchema(withReferencesResolved(it)))
          .validate(JSON.readTree(body))
          .forEach(it -> violations.add(place + it.toString().replaceAll("/\\d+", "/N")));
    }
  }

  private static JsonNode declaredResponse(JsonNode responses, int status) {
    return responses
        .optional(Integer.toString(status))
        .orElse(
            status >= 400
                ? DOCUMENT.at("/components/responses/problem")
                : responses.path(status / 100 + "XX"));
  }
}
