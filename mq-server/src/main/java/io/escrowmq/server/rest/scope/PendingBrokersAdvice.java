package io.escrowmq.server.rest.scope;

import io.escrowmq.server.rest.ResponseHeaders;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Repeats the header with the pending brokers as the member {@code pendingBrokers} of a response.
 */
@RestControllerAdvice
record PendingBrokersAdvice(HttpServletResponse current, JsonMapper json)
    implements ResponseBodyAdvice<Object> {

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
    String pending =
        body instanceof Record ? current.getHeader(ResponseHeaders.PENDING_BROKERS) : null;
    if (pending == null) {
      return body;
    }
    ObjectNode object = json.valueToTree(body);
    List.of(pending.split(",", -1)).forEach(object.putArray("pendingBrokers")::add);
    return object;
  }
}
