package io.escrowmq.server.rest.forwarding;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Wraps a request to add one parameter or to override its value. */
final class ParameterOverrideRequest extends HttpServletRequestWrapper {

  private final String name;
  private final String value;

  ParameterOverrideRequest(HttpServletRequest request, String name, String value) {
    super(request);
    this.name = name;
    this.value = value;
  }

  @Override
  public @Nullable String getParameter(String parameter) {
    return parameter.equals(name) ? value : super.getParameter(parameter);
  }

  @Override
  public String @Nullable [] getParameterValues(String parameter) {
    return parameter.equals(name) ? new String[] {value} : super.getParameterValues(parameter);
  }

  @Override
  public Map<String, String[]> getParameterMap() {
    Map<String, String[]> parameters = new HashMap<>(super.getParameterMap());
    parameters.put(name, new String[] {value});
    return parameters;
  }
}
