package io.escrowmq.samples.meter.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.UsageException;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.SimulatedLine;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** The command {@code ./mq demo --edge}. */
public final class EdgeDemo implements DemoCommand.Run {

  private static final String USAGE =
      """
      usage: ./mq demo --edge [options]

      Meters publish over MQTT at two edge sites, which are linked to a centre by a slow line.
      The line is cut, and all three servers are killed. Exits 0 if the centre has every
      reading exactly once and in order.

        --readings N   readings per site in each of the three phases (default 200)
        --keep         keep the data and the logs
      """;

  private static final List<String> SITES = List.of("shop-1", "shop-2");
  private static final int PHASES = 3;
  private static final int LINE_BYTES_PER_SECOND = 8_000;

  private final Path folder;
  private final Options options;
  private final PrintStream out;
  private final Deque<Runnable> cleanUps = new ConcurrentLinkedDeque<>();
  private final Map<String, ServerProcess> edges = new TreeMap<>();

  private record Options(Path java, Path serverJar, int readings) {}

  private EdgeDemo(Path folder, Options options, PrintStream out) {
    this.folder = folder;
    this.options = options;
    this.out = out;
  }

  public static void main(String[] arguments) {
    System.exit(execute(List.of(arguments), System.out, System.err));
  }

  static int execute(List<String> arguments, PrintStream out, PrintStream err) {
    return new DemoCommand(USAGE, out, err)
        .run(
            arguments,
            words -> {
              DemoArguments parsed = DemoArguments.of(words, Set.of(), Set.of("--readings"));
              if (!parsed.settings().isEmpty()) {
                throw new UsageException(
                    "This demo runs on the default engine: omit --storage and --set.");
              }
              Options options =
                  new Options(
                      parsed.java(),
                      parsed.serverJar().orElseGet(ServerProcess::jar),
                      (int) parsed.number("--readings", 200, 1, 2_000));
              return new DemoCommand.Plan(
                  parsed.has("--keep"), folder -> new EdgeDemo(folder, options, out));
            });
  }

  @Override
  public boolean run() throws IOException, InterruptedException {
    out.println("Starting a centre and two edge sites, linked at 64 kbit/s.");
    ServerProcess centre = start("centre", List.of());
    SimulatedLine line = new SimulatedLine(centre::nameServer);
    cleanUps.push(line::close);
    line.slowDown(LINE_BYTES_PER_SECOND, Duration.ofMillis(200));
    for (String site : SITES) {
      centre.request("PUT", "/api/v1/links/" + site, "{\"up\":[\"readings/{site}\"]}");
      edges.put(
          site,
          start(
              site,
              List.of(
                  "--escrowmq.site=" + site,
                  "--escrowmq.link.centre.servers=" + line.address(),
                  "--escrowmq.link.centre.up=readings>readings/{site}",
                  "--escrowmq.mqtt.port=0")));
    }
    publish(0);
    out.println("Cutting the line.");
    line.cut();
    publish(1);
    out.println("Killing all three servers (kill -9), and starting them again.");
    centre.kill();
    edges.values().forEach(ServerProcess::kill);
    centre.restart();
    out.println("Restoring the line.");
    line.restore();
    edges.values().forEach(ServerProcess::restart);
    publish(2);
    return recount(centre);
  }

  private ServerProcess start(String name, List<String> settings) {
    ServerProcess server =
        ServerProcess.launch(
            options.java(),
            options.serverJar(),
            folder.resolve(name),
            List.of("-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
            settings);
    cleanUps.push(server::close);
    server.awaitReady();
    return server;
  }

  private void publish(int phase) {
    edges.forEach((site, edge) -> {
      try (MqttClient meter =
          new MqttClient("tcp://" + edge.endpoint("mqtt"), "meter", new MemoryPersistence())) {
        MqttConnectOptions connect = new MqttConnectOptions();
        // Paho frees a slot only after publish has returned, so its default of 10 can run out.
        connect.setMaxInflight(options.readings());
        meter.connect(connect);
        for (int i = 0; i < options.readings(); i++) {
          meter.publish(
              "readings/water",
              Integer.toString(phase * options.readings() + i).getBytes(UTF_8),
              1,
              false);
        }
        meter.disconnect();
      } catch (MqttException e) {
        throw new DemoFailure(
            "The meter of " + site + " cannot publish: " + e, "read the log " + edge.log(), e);
      }
      out.println(
          "  " + site + " has acknowledged " + (phase + 1) * options.readings() + " readings");
    });
  }

  private boolean recount(ServerProcess centre) throws InterruptedException {
    List<String> expected =
        IntStream.range(0, PHASES * options.readings()).mapToObj(Integer::toString).toList();
    Map<String, List<String>> received = new TreeMap<>();
    SITES.forEach(site -> received.put(site + "/water", new CopyOnWriteArrayList<>()));
    try (EscrowClient client = EscrowClient.at(centre.nameServer()).start()) {
      client.listen(
          Listening.to("readings", "recount").byQueue().ordered().concurrency(1),
          reading ->
              Objects.requireNonNull(received.get(reading.tag().orElseThrow()))
                  .add(reading.text()));
      ConditionPoller.await(
          "the last reading of each site",
          () ->
              received.values().stream()
                  .allMatch(it -> it.contains(expected.get(expected.size() - 1))));
    }
    out.println("Recount at the centre:");
    received.forEach((path, readings) -> {
      int distinct = new HashSet<>(readings).size();
      out.printf(
          "  readings/%s: %s received, %s lost, %s repeated%n",
          path, readings.size(), expected.size() - distinct, readings.size() - distinct);
    });
    boolean exact = received.values().stream().allMatch(expected::equals);
    out.println(
        exact ? "Every reading arrived exactly once and in order." : "THE RECOUNT DIFFERS.");
    return exact;
  }

  @Override
  public void close() {
    for (Runnable cleanUp = cleanUps.poll(); cleanUp != null; cleanUp = cleanUps.poll()) {
      cleanUp.run();
    }
  }
}
