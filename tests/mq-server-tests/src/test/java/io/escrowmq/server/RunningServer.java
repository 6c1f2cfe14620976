package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.EscrowNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.servlet.mvc.method.RequestMappingInfoHandlerMapping;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A server in this process, on free ports, with the in-memory engine unless told otherwise. */
public final class RunningServer implements AutoCloseable {

  private final ConfigurableApplicationContext context;
  private final OpenApiValidationFilter validation;
  private final HttpClient client = HttpClient.newHttpClient();
  private final JsonMapper json = new JsonMapper();

  private RunningServer(
      ConfigurableApplicationContext context, OpenApiValidationFilter validation) {
    this.validation = validation;
    this.context = context;
  }

  public static RunningServer start(Path dataDir, String... more) {
    OpenApiValidationFilter validation = new OpenApiValidationFilter();
    SpringApplication application = EscrowServer.application();
    application.addInitializers(
        context -> context.getBeanFactory().registerSingleton("openApiValidation", validation));
    return new RunningServer(application.run(arguments(dataDir, more)), validation);
  }

  /**
   * Returns arguments for free ports and the data directory, followed by the test's arguments. The
   * last value of a key wins.
   */
  static String[] arguments(Path dataDir, String... more) {
    List<String> arguments = new ArrayList<>();
    arguments.add("--escrowmq.data-dir=" + dataDir);
    if (Arrays.stream(more).noneMatch(m -> m.startsWith("--escrowmq.storage.type"))) {
      arguments.add("--escrowmq.storage.type=memory");
    }
    if (Arrays.stream(more).noneMatch(m -> m.startsWith("--escrowmq.remoting.port"))) {
      arguments.add("--escrowmq.remoting.port=0");
    }
    if (Arrays.stream(more).noneMatch(m -> m.startsWith("--server.port"))) {
      arguments.add("--server.port=0");
    }
    arguments.add("--escrowmq.remoting.name-server-port=0");
    arguments.addAll(List.of(more));
    return arguments.toArray(String[]::new);
  }

  EscrowNode node() {
    return (EscrowNode) context.getBean(NodeLifecycle.class).require();
  }

  public ConfigurableApplicationContext context() {
    return context;
  }

  public String nameServer() {
    var server = context.getBean(NodeLifecycle.class).require();
    return Objects.requireNonNull(
        context.getBean(ServerAddresses.class).of(server).get("nameServer"));
  }

  public String url() {
    var server = context.getBean(NodeLifecycle.class).require();
    return "http://" + context.getBean(ServerAddresses.class).of(server).get("http");
  }

  /** Every route of the REST API, for example {@code GET /api/v1/topics/{name}}, in order. */
  public SortedSet<String> routes() {
    SortedSet<String> routes = new TreeSet<>();
    context
        .getBeansOfType(RequestMappingInfoHandlerMapping.class)
        .values()
        .forEach(mapping ->
            mapping
                .getHandlerMethods()
                .keySet()
                .forEach(route ->
                    route
                        .getPatternValues()
                        .forEach(path ->
                            route
                                .getMethodsCondition()
                                .getMethods()
                                .forEach(method -> routes.add(method + " " + path)))));
    return routes;
  }

  HttpResponse<String> request(String method, String path, String body)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(URI.create(url() + path))
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }

  HttpResponse<String> post(String path, byte[] body, String... headers)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(URI.create(url() + path))
            .headers(headers)
            .POST(BodyPublishers.ofByteArray(body))
            .build(),
        BodyHandlers.ofString());
  }

  HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return request("GET", path, "");
  }

  JsonNode json(String path) throws IOException, InterruptedException {
    return json.readTree(get(path).body());
  }

  @Override
  public void close() {
    context.close();
    client.close();
    assertThat(validation.violations()).as("responses that differ from openapi.json").isEmpty();
  }
}
