package io.escrowmq.saga;

import java.lang.reflect.Type;
import tools.jackson.databind.json.JsonMapper;

/** A {@link SagaJson} on Jackson, as an application would write it. */
final class Jackson implements SagaJson {
  static final PayloadCodec PAYLOADS = new PayloadCodec(new Jackson());

  private final JsonMapper mapper = new JsonMapper();

  @Override
  public String write(Object value) {
    return mapper.writeValueAsString(value);
  }

  @Override
  public Object read(String json, Type type) {
    return mapper.readValue(json, mapper.constructType(type));
  }
}
