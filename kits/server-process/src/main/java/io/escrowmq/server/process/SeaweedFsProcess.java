package io.escrowmq.server.process;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * SeaweedFS as an S3 server on the loopback interface, without telemetry. Needs {@code weed} on the
 * path.
 */
public final class SeaweedFsProcess implements AutoCloseable {
  public static final String ACCESS_KEY = "test";
  public static final String SECRET = "test-secret";

  private static final String BUCKET = "archive";
  private static final List<String> SERVICES = List.of("s3", "filer", "master", "volume");
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final String USERS =
      """
      {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
       "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
      """
          .formatted(ACCESS_KEY, SECRET);

  private final List<Integer> ports =
      Stream.generate(ServerProcess::freePort).distinct().limit(2L * SERVICES.size()).toList();
  private final Path secretFile;
  private final Process process;

  /**
   * Starts the server with one empty bucket. Its files and its log {@code s3.log} are in the
   * directory.
   */
  public SeaweedFsProcess(Path directory) throws IOException {
    Path data = Files.createDirectories(directory.resolve("weed"));
    secretFile = Files.writeString(Files.createTempFile(directory, "secret", ""), SECRET);
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "server",
                "-s3",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-s3.port.iceberg=0",
                "-volume.max=100",
                "-s3.config=" + Files.writeString(directory.resolve("users.json"), USERS),
                "-dir=" + data));
    for (int i = 0; i < SERVICES.size(); i++) {
      command.add("-" + SERVICES.get(i) + ".port=" + ports.get(i));
      command.add("-" + SERVICES.get(i) + ".port.grpc=" + ports.get(SERVICES.size() + i));
    }
    Path log = directory.resolve("s3.log");
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    // Create the bucket as a folder through SeaweedFS's filer API, which needs no signed request.
    while (!succeeds(http, "GET", "s3", "/status")
        || !succeeds(http, "POST", "filer", "/buckets/" + BUCKET + "/")) {
      if (!process.isAlive() || System.nanoTime() - deadline > 0) {
        close();
        throw new IOException("SeaweedFS did not start:\n" + Files.readString(log));
      }
      LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
    }
  }

  /** Whether {@code weed} is on the path. */
  public static boolean isInstalled() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .anyMatch(it -> Files.isExecutable(Path.of(it, "weed")));
  }

  private boolean succeeds(HttpClient http, String method, String service, String path) {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + ports.get(SERVICES.indexOf(service)) + path))
            .timeout(START_TIMEOUT)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .handle((response, failure) -> failure == null && response.statusCode() / 100 == 2)
        .join();
  }

  /** Returns the port of the S3 API. */
  public int port() {
    return ports.get(0);
  }

  /** Returns the S3 API as {@code host:port}. */
  public String address() {
    return "127.0.0.1:" + port();
  }

  public Process process() {
    return process;
  }

  /**
   * Returns the arguments that make an EscrowMQ server archive to this bucket. Pass {@link
   * #address} or the address of a proxy.
   */
  public List<String> archiveSettings(String address) {
    return List.of(
        "--escrowmq.archive.url=http://" + address + "/" + BUCKET,
        "--escrowmq.archive.access-key=" + ACCESS_KEY,
        "--escrowmq.archive.secret-file=" + secretFile);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
