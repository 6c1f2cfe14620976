package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.actuate.endpoint.OperationFilter;
import org.springframework.boot.actuate.endpoint.invoke.ParameterValueMapper;
import org.springframework.boot.actuate.endpoint.web.EndpointMediaTypes;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpointDiscoverer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** The operations that an application offers if it exposes all Actuator endpoints. */
class EndpointAccessTest {
  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(EscrowAutoConfiguration.class, EndpointAutoConfiguration.class))
          .withPropertyValues("management.endpoints.web.exposure.include=*");

  @Test
  void byDefaultNothingCanBeChanged() {
    application.run(context ->
        assertThat(operations(context))
            .containsExactlyInAnyOrder("escrowoutbox READ", "escrowlisteners READ"));
  }

  @Test
  void changesAreAllowedForEachEndpoint() {
    application
        .withPropertyValues("management.endpoint.escrowlisteners.access=UNRESTRICTED")
        .run(context ->
            assertThat(operations(context))
                .containsExactlyInAnyOrder(
                    "escrowoutbox READ", "escrowlisteners READ", "escrowlisteners WRITE"));
  }

  /** Discovers the operations as Spring Boot does for a web application. */
  private static List<String> operations(ApplicationContext context) {
    return new WebEndpointDiscoverer(
            context,
            ParameterValueMapper.NONE,
            EndpointMediaTypes.DEFAULT,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(OperationFilter.byAccess(context.getBean(EndpointAccessResolver.class))))
        .getEndpoints().stream()
            .flatMap(endpoint ->
                endpoint.getOperations().stream()
                    .map(operation -> endpoint.getEndpointId() + " " + operation.getType()))
            .toList();
  }
}
