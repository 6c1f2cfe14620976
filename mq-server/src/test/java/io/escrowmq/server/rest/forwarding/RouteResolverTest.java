package io.escrowmq.server.rest.forwarding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.server.rest.AnsweredBy.RouteTarget;
import io.escrowmq.server.rest.forwarding.RouteResolver.Route;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockServletContext;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.support.GenericWebApplicationContext;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;
import org.springframework.web.util.UriComponentsBuilder;

/** Checks for every route which server or broker answers it when servers share a store. */
final class RouteResolverTest {

  private static final List<String> ROUTES_WITHOUT_BROKER =
      List.of(
          "GET /api/v1/backups/{id} THIS_SERVER",
          "POST /api/v1/backups THIS_SERVER",
          "GET /api/v1/cluster THIS_SERVER",
          "GET /api/v1/configuration CATALOG",
          "GET /api/v1/configuration/differences CATALOG",
          "POST /api/v1/configuration/comparisons CATALOG",
          "POST /api/v1/configuration/resolutions CATALOG",
          "DELETE /api/v1/groups/{name} CATALOG",
          "GET /api/v1/transactions/rules CATALOG",
          "GET /api/v1/transactions/rules/effective CATALOG",
          "PUT /api/v1/transactions/rules/{scope}/{name} CATALOG",
          "DELETE /api/v1/transactions/rules/{scope}/{name} CATALOG",
          "PUT /api/v1/configuration CATALOG",
          "GET /api/v1/cluster/id FIRST_BROKER",
          "GET /api/v1/cluster/status THIS_SERVER",
          "POST /api/v1/transactions/peer-calls THIS_SERVER",
          "POST /api/v1/transactions CHOSEN_BY_CONTROLLER",
          "GET /api/v1/transactions/{id}/messages CHOSEN_BY_CONTROLLER",
          "POST /api/v1/transactions/{id}/messages CHOSEN_BY_CONTROLLER",
          "POST /api/v1/transactions/{id}/commit CHOSEN_BY_CONTROLLER",
          "POST /api/v1/transactions/{id}/rollback CHOSEN_BY_CONTROLLER",
          "POST /api/v1/cluster/drain THIS_SERVER",
          "DELETE /api/v1/cluster/drain THIS_SERVER",
          "GET /api/v1/cluster/members THIS_SERVER",
          "POST /api/v1/cluster/members FIRST_BROKER",
          "GET /api/v1/cluster/placement THIS_SERVER",
          "POST /api/v1/cluster/placement/changes FIRST_BROKER",
          "POST /api/v1/cluster/placement/plans FIRST_BROKER",
          "PUT /api/v1/cluster/shards FIRST_BROKER",
          "DELETE /api/v1/cluster/members/{member} FIRST_BROKER",
          "POST /api/v1/intakes/{source}/fence FIRST_BROKER",
          "GET /api/v1/devices FIRST_BROKER",
          "GET /api/v1/devices/session FIRST_BROKER",
          "DELETE /api/v1/devices/session FIRST_BROKER",
          "GET /api/v1/devices/retained FIRST_BROKER",
          "DELETE /api/v1/devices/retained FIRST_BROKER",
          "GET /api/v1/encryption-keys THIS_SERVER",
          "POST /api/v1/groups CATALOG",
          "PUT /api/v1/groups/{name} CATALOG",
          "PUT /api/v1/groups/{name}/paused CATALOG",
          "DELETE /api/v1/outboxes/{source} EACH_BROKER",
          "PUT /api/v1/links/{site} CATALOG",
          "DELETE /api/v1/links/{site} CATALOG",
          "GET /api/v1/openapi.json THIS_SERVER",
          "GET /api/v1/jobs EACH_BROKER",
          "GET /api/v1/jobs/{name} EACH_BROKER",
          "PUT /api/v1/jobs/{name} EACH_BROKER",
          "DELETE /api/v1/jobs/{name} EACH_BROKER",
          "POST /api/v1/jobs/{name}/stop EACH_BROKER",
          "POST /api/v1/jobs/{name}/start EACH_BROKER",
          "GET /api/v1/topics/{name}/columns FIRST_BROKER",
          "POST /api/v1/sql/try FIRST_BROKER",
          "POST /api/v1/archive/take EACH_BROKER",
          "DELETE /api/v1/archive/topics/{topic} EACH_BROKER",
          "GET /api/v1/recovery-events FIRST_BROKER",
          "GET /api/v1/recovery-events/{id} FIRST_BROKER",
          "GET /api/v1/recovery-events/{id}/export FIRST_BROKER",
          "GET /api/v1/recovery-events/{id}/held FIRST_BROKER",
          "GET /api/v1/recovery-events/{id}/held/export FIRST_BROKER",
          "GET /api/v1/recovery-events/{id}/messages FIRST_BROKER",
          "POST /api/v1/recovery-events/{id}/close FIRST_BROKER",
          "POST /api/v1/recovery-events/{id}/discard FIRST_BROKER",
          "POST /api/v1/recovery-events/{id}/release FIRST_BROKER",
          "GET /api/v1/quotas CATALOG",
          "PUT /api/v1/quotas/defaults/{type} CATALOG",
          "DELETE /api/v1/quotas/defaults/{type} CATALOG",
          "PUT /api/v1/quotas/{type}/{name} CATALOG",
          "DELETE /api/v1/quotas/{type}/{name} CATALOG",
          "GET /api/v1/session THIS_SERVER",
          "POST /api/v1/session THIS_SERVER",
          "DELETE /api/v1/session THIS_SERVER",
          "GET /api/v1/session/methods THIS_SERVER",
          "POST /api/v1/session/oidc/start THIS_SERVER",
          "POST /api/v1/session/oidc/finish THIS_SERVER",
          "GET /api/v1/topics THIS_SERVER_FOR_ALL",
          "POST /api/v1/topics CATALOG",
          "PUT /api/v1/topics/{name} CATALOG",
          "DELETE /api/v1/topics/{name} CATALOG",
          "GET /api/v1/permissions CATALOG",
          "PUT /api/v1/permissions CATALOG",
          "POST /api/v1/permissions/add CATALOG",
          "POST /api/v1/permissions/remove CATALOG",
          "POST /api/v1/users/{name} CATALOG",
          "GET /api/v1/users CATALOG",
          "GET /api/v1/users/{name} CATALOG",
          "PUT /api/v1/users/{name} CATALOG",
          "DELETE /api/v1/users/{name} CATALOG",
          "GET /api/v1/users/{name}/rights CATALOG",
          "PUT /api/v1/users/{name}/rights CATALOG");

  private static final GenericWebApplicationContext CONTEXT =
      new GenericWebApplicationContext(new MockServletContext());

  @BeforeAll
  static void readControllers() {
    var controllers = new ClassPathScanningCandidateComponentProvider(false);
    controllers.addIncludeFilter(new AnnotationTypeFilter(RestController.class));
    for (BeanDefinition controller : controllers.findCandidateComponents("io.escrowmq.server")) {
      controller.setLazyInit(true); // no controller is instantiated
      CONTEXT.registerBeanDefinition(String.valueOf(controller.getBeanClassName()), controller);
    }
    CONTEXT.registerBean(RequestMappingHandlerMapping.class);
    CONTEXT.refresh();
  }

  @AfterAll
  static void close() {
    CONTEXT.close();
  }

  private static Route route(String method, String path) {
    return new RouteResolver(CONTEXT.getBeanProvider(RequestMappingHandlerMapping.class))
        .of(new MockHttpServletRequest(method, path));
  }

  /** By default a route needs the parameter {@code broker}. Every exception must be listed here. */
  @Test
  void theseRoutesNeedNoBroker() {
    List<String> found = new ArrayList<>();
    CONTEXT
        .getBean(RequestMappingHandlerMapping.class)
        .getHandlerMethods()
        .forEach((route, handler) -> {
          RouteTarget routeTarget = Route.of(handler).answeredBy();
          if (routeTarget != RouteTarget.ONE_BROKER) {
            String method = route.getMethodsCondition().getMethods().iterator().next().name();
            found.add(
                method + " " + route.getPatternValues().iterator().next() + " " + routeTarget);
          }
        });
    assertThat(found).containsExactlyInAnyOrderElementsOf(ROUTES_WITHOUT_BROKER);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | topics/t | | {"preview":true,"expected":0} | preview
          DELETE | topics/t | | preview=true | no body
          DELETE | topics/t | queue=1 | | queue
          DELETE | topics/t | preview=false&preview=true | | several values
          DELETE | groups/g | | {"expected":0} | expected
          DELETE | groups/g | expected=5 | {"expected":0} | expected
          DELETE | groups/g | force=false | | force
          DELETE | delayed/1 | | {"dryRun":true} | dryRun
          POST | links/topics/t/release | | {"preview":true} | preview
          POST | groups/g/offset-resets | queue=1 | {"topic":"t"} | queue
          POST | groups/g/offset-resets | | {"queue":""} | is empty
          POST | dead-letters/g/purges | error=timeout | {"all":{}} | error
          POST | dead-letters/g/purges | | {"all":{"error":" "}} | is empty
          POST | transactions/decisions | | {"all":{"group":""}} | is empty
          """)
  void inputThatADestructiveRouteWouldIgnoreIsRefused(
      String method, String path, String query, String body, String cause) {
    assertThatThrownBy(() -> filter(method, path, query, body))
        .hasMessageContainingAll(cause, "nothing was changed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | topics/t | expected=0&reason=&broker=b&dryRun=false&_=17 | ''
          DELETE | topics/t | preview=true | {}
          DELETE | topics/t | expected=0 | {"expected":0,"confirm":true,"reason":"retired"}
          DELETE | groups/g | force=true | {"expected":null}
          POST | groups/g/offset-resets | queue=1 | {"queue":1,"reason":""}
          POST | dead-letters/g/purges | | {"all":{}}
          POST | dead-letters/g/purges | | {"all"
          POST | jobs/j/stop | t=17 | {"by":"ann"}
          """)
  void otherRequestsPassWithTheirBody(String method, String path, String query, String body)
      throws Exception {
    assertThat(filter(method, path, query, body)).isEqualTo(body);
  }

  /** Returns the body that reaches the controller. */
  private static String filter(String method, String path, String query, String body)
      throws Exception {
    MockHttpServletRequest request = new MockHttpServletRequest(method, "/api/v1/" + path);
    UriComponentsBuilder.newInstance()
        .query(query)
        .build()
        .getQueryParams()
        .forEach((name, values) -> request.addParameter(name, values.toArray(String[]::new)));
    request.setContent(body == null ? null : body.getBytes(UTF_8));
    MockFilterChain chain = new MockFilterChain();
    new DestructiveRequestFilter(
            new RouteResolver(CONTEXT.getBeanProvider(RequestMappingHandlerMapping.class)))
        .doFilter(request, new MockHttpServletResponse(), chain);
    return new String(chain.getRequest().getInputStream().readAllBytes(), UTF_8);
  }

  @Test
  void aRequestIsKnownByItsRoute() {
    assertThat(route("GET", "/api/v1/topics/orders"))
        .extracting(Route::answeredBy, Route::streamed, it -> it.merge().isPresent())
        .containsExactly(RouteTarget.ONE_BROKER, false, true);
    assertThat(route("DELETE", "/api/v1/topics/orders").answeredBy())
        .isEqualTo(RouteTarget.CATALOG);
    assertThat(route("GET", "/actuator/health").answeredBy()).isEqualTo(RouteTarget.THIS_SERVER);
  }

  @ParameterizedTest
  @CsvSource({
    "PUT, jobs/x, true",
    "POST, sql/try, true",
    "GET, topics/x/columns, true",
    "GET, jobs/x, false"
  })
  void onlyRoutesThatPlanWaitForThePlanner(String method, String path, boolean expected) {
    assertThat(route(method, "/api/v1/" + path).usesPlanner()).isEqualTo(expected);
  }

  @Test
  void answersOfAnyLengthAreHandedOnAsTheyCome() {
    assertThat(List.of("/api/v1/live", "/api/v1/audit/export", "/api/v1/transactions/export"))
        .allSatisfy(path -> assertThat(route("GET", path).streamed()).isTrue());
    assertThat(route("GET", "/api/v1/transactions/conflicts").streamed()).isFalse();
  }
}
