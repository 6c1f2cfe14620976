package io.escrowmq.server.rest;

import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Marks a response that omits data because the caller may not see it: every response that is a JSON
 * object gets the member {@code leftOut} with the reason.
 *
 * @param current a proxy for the current thread's request
 */
@RestControllerAdvice
public record OmissionNotice(HttpServletRequest current, JsonMapper json)
    implements ResponseBodyAdvice<Object> {

  static final String MEMBER = "leftOut";

  /** The header that streamed responses carry instead of the JSON member {@code leftOut}. */
  public static final String HEADER = "EscrowMQ-Left-Out";

  private static final String REASON = "io.escrowmq.left-out";

  /**
   * Holds the reason why data was omitted from a request's response. Only the first reason is kept.
   * Thread-safe.
   */
  static final class Reason {

    private volatile @Nullable String text;

    static Reason of(HttpServletRequest request) {
      if (request.getAttribute(REASON) instanceof Reason known) {
        return known;
      }
      Reason made = new Reason();
      request.setAttribute(REASON, made);
      return made;
    }

    void note(String reason) {
      text = text == null ? reason : text;
    }

    @Nullable String text() {
      return text;
    }
  }

  @Override
  public boolean supports(
      MethodParameter returnType, Class<? extends HttpMessageConverter<?>> converterType) {
    return true;
  }

  @Override
  public @Nullable Object beforeBodyWrite(
      @Nullable Object body,
      MethodParameter returnType,
      MediaType selectedContentType,
      Class<? extends HttpMessageConverter<?>> selectedConverterType,
      ServerHttpRequest request,
      ServerHttpResponse response) {
    String reason = body instanceof Record ? Reason.of(current).text() : null;
    JsonNode tree = reason == null ? null : json.valueToTree(body);
    return tree instanceof ObjectNode object ? object.put(MEMBER, reason) : body;
  }
}
