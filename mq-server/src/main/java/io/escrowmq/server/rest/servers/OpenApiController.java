package io.escrowmq.server.rest.servers;

import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ForApplications;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves the description of this API, for tools. */
@RestController
@ForApplications
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/openapi.json")
final class OpenApiController {

  /** Returns this description (OpenAPI 3.1). */
  @GetMapping
  ResponseEntity<Resource> description() {
    return ResponseEntity.ok()
        .contentType(MediaType.APPLICATION_JSON)
        .body(new ClassPathResource("openapi.json"));
  }
}
