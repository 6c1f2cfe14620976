package io.escrowmq.server.rest;

import io.escrowmq.http.api.RequiredPrimitivesModule;
import org.springframework.boot.jackson.autoconfigure.JsonMapperBuilderCustomizer;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** Adds the rule for request bodies that Spring Boot's settings cannot express. */
@Component
final class RequestJsonCustomizer implements JsonMapperBuilderCustomizer {
  @Override
  public void customize(JsonMapper.Builder builder) {
    builder.addModule(new RequiredPrimitivesModule());
  }
}
