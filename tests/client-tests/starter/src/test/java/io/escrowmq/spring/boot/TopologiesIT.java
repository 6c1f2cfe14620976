package io.escrowmq.spring.boot;

import static io.escrowmq.streams.Format.json;
import static io.escrowmq.streams.Format.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.StreamsCustomizer;
import io.escrowmq.spring.TestServer;
import io.escrowmq.streams.OnPoison;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.io.ClassPathResource;
import org.springframework.mock.env.MockEnvironment;

/** Tests topologies that are beans of an application. Port 1 stands for a server that is down. */
@ExtendWith(TestServer.class)
class TopologiesIT {
  private static final String NOWHERE = "127.0.0.1:1";

  record Click(String page) {}

  /** No other bean depends on the beans of this class. */
  @Lazy
  static class Counting {
    @Bean
    Topology pageCounts() {
      return Topology.of("page-counts");
    }

    @Bean
    Table<String, Long> counts(Topology pageCounts) {
      return pageCounts.stream("clicks", json(Click.class))
          .keyBy("by-page", Click::page, text())
          .count("per-page");
    }
  }

  private static ApplicationContextRunner application(String server) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues("escrowmq.client.servers=" + server);
  }

  private static Topology copying(String name, String from) {
    Topology topology = Topology.of(name);
    topology.stream(from, json(Click.class)).to(name + "-copies");
    return topology;
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(60));
  }

  private static MeterRegistry meters(ApplicationContext context) {
    MeterRegistry registry = new SimpleMeterRegistry();
    context.getBean("escrowTaskMeters", MeterBinder.class).bindTo(registry);
    return registry;
  }

  private static double sum(MeterRegistry meters, String figure, String topology) {
    return meters
        .find("escrowmq.streams.task." + figure)
        .tag("topology", topology)
        .gauges()
        .stream()
        .mapToDouble(Gauge::value)
        .sum();
  }

  private static Health health(ApplicationContext context) {
    return context.getBean(HealthIndicator.class).health();
  }

  @Test
  @SuppressWarnings("unchecked")
  void aTopologyRunsAndItsTableCanBeReadAlsoAfterAPause(TestServer.Running server) {
    application(server.address())
        .withUserConfiguration(Counting.class)
        .run(context -> {
          MeterRegistry meters = meters(context);
          EscrowTemplate messages = context.getBean(EscrowTemplate.class);
          Streams streams = context.getBean(EscrowStreams.class).of("page-counts");
          Table<String, Long> counts = context.getBean(Table.class);
          List.of("/home", "/cart", "/home").forEach(it -> messages.send("clicks", new Click(it)));
          await().until(() -> streams.scan(counts, 9).equals(Map.of("/home", 2L, "/cart", 1L)));
          // Each event is counted twice: by the task of its queue, and by the task of its
          // partition.
          await().until(() -> sum(meters, "events", "page-counts") == 6);
          await().until(() -> sum(meters, "lag", "page-counts") == 0);
          assertThat(meters.find("escrowmq.streams.task.watermark.age").gauges())
              .anySatisfy(age -> assertThat(age.value()).isBetween(0.0, 600.0));
          assertThat(health(context).getStatus()).isEqualTo(Status.UP);
          assertThatThrownBy(context.getBean(EscrowStreams.class).of("page-count")::tasks)
              .hasMessageContaining("the running topologies are [page-counts]");

          context.stop();
          messages.send("clicks", new Click("/home"));
          await().until(() -> meters.getMeters().isEmpty());
          assertThat(streams.get(counts, "/home")).contains(2L);
          context.start();

          await().until(() -> streams.get(counts, "/home").orElseThrow() == 3);
        });
  }

  @Test
  void aCustomizerOutweighsTheSettingsAndHealthNamesAParkedTask(TestServer.Running server) {
    StreamsCustomizer careful =
        (topology, settings) -> {
          if (topology.application().equals("careful")) {
            settings.onPoison(OnPoison.STOP);
          }
        };
    application(server.address())
        .withPropertyValues("escrowmq.streams.on-poison=skip")
        .withBean("careful", Topology.class, () -> copying("careful", "bad-clicks"))
        .withBean("careless", Topology.class, () -> copying("careless", "bad-clicks"))
        .withBean(StreamsCustomizer.class, () -> careful)
        .run(context -> {
          MeterRegistry meters = meters(context);
          context.getBean(EscrowTemplate.class).send("bad-clicks", "no JSON");

          await().until(() -> sum(meters, "parked", "careful") == 1);
          await().until(() -> sum(meters, "failed", "careless") == 1);
          Health health = health(context);
          assertThat(health.getStatus()).isEqualTo(Status.DOWN);
          assertThat(health.getDetails().get("streams"))
              .asInstanceOf(LIST)
              .singleElement()
              .asString()
              .contains("careful: task bad-clicks@", "parked", "streams resume");
        });
  }

  @Test
  void aRefusalEndsTheStartAndAllTopologies(TestServer.Running server) {
    application(server.address())
        .withBean("accepted", Topology.class, () -> copying("accepted", "no-clicks"))
        .withBean("refused", Topology.class, () -> copying("refused", "%DLQ%others"))
        .run(context ->
            assertThat(new SetupFailureAnalyzer().analyze(context.getStartupFailure()))
                .satisfies(analysis -> {
                  assertThat(analysis.getDescription())
                      .contains("rejected the topology refused", "Use an application topic");
                  assertThat(analysis.getAction()).contains("escrowmq.streams.enabled=false");
                }));
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(it -> it.getName().startsWith("streams-accepted")));
  }

  @Test
  void withoutAServerItStarts() {
    application(NOWHERE)
        .withUserConfiguration(Counting.class)
        .run(context -> {
          assertThat(context.getBean(EscrowStreams.class).problems())
              .singleElement()
              .asString()
              .startsWith("page-counts: ");
          assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
        });
  }

  @Test
  void topologiesCanBeSwitchedOff() {
    application(NOWHERE)
        .withUserConfiguration(Counting.class)
        .withPropertyValues("escrowmq.streams.enabled=false")
        .run(context ->
            assertThatThrownBy(context.getBean(EscrowStreams.class).of("page-counts")::tasks)
                .hasMessageContaining("escrowmq.streams.enabled is false"));
  }

  @Test
  void whatCannotWorkIsNamed() {
    ApplicationContextRunner counting = application(NOWHERE).withUserConfiguration(Counting.class);
    fails(counting.withPropertyValues("escrowmq.streams.lease=10"), "escrowmq.streams.lease is");
    fails(counting.withPropertyValues("escrowmq.streams.memory=-1"), "escrowmq.streams.memory is");
    fails(counting.withPropertyValues("escrowmq.streams.idle-after=0"), "streams.idle-after is");
    fails(
        counting.withBean(Topology.class, () -> copying("page-counts", "a")), "Two Topology beans");
    fails(application(NOWHERE).withBean(Topology.class, () -> Topology.of("a")), "reads no topic");
  }

  private static void fails(ApplicationContextRunner application, String why) {
    application.run(context ->
        assertThat(context)
            .getFailure()
            .cause()
            .isInstanceOf(SetupException.class)
            .hasMessageContaining(why));
  }

  @Test
  void editorsKnowTheSettingsAndATypingErrorIsNamed() throws IOException {
    String metadata =
        new ClassPathResource("META-INF/spring-configuration-metadata.json")
            .getContentAsString(UTF_8);
    MockEnvironment environment = new MockEnvironment();
    for (var one : EscrowStreamsProperties.class.getRecordComponents()) {
      String name = one.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
      assertThat(metadata).contains("\"escrowmq.streams." + name + "\"");
      environment.setProperty("escrowmq.streams." + name, "any");
    }
    UnknownSettings.check(environment);
    environment.setProperty("escrowmq.streams.leese", "1s");
    assertThatThrownBy(() -> UnknownSettings.check(environment))
        .hasMessageContaining("Did you mean 'escrowmq.streams.lease'?");
  }
}
