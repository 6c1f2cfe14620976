package io.escrowmq.archive.s3;

import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Assumptions;
import software.amazon.awssdk.http.SdkHttpMethod;

/** A real S3 server in a child process, on loopback, with one empty bucket. */
public record S3Server(Process process, int port, boolean locks) implements AutoCloseable {

  public static final String SECRET = SeaweedFsProcess.SECRET;

  public static S3Server s3Proxy(Path directory) throws IOException {
    int port = freePort();
    Path settings =
        Files.write(
            directory.resolve("s3proxy.conf"),
            List.of(
                "s3proxy.endpoint=http://127.0.0.1:" + port,
                "s3proxy.authorization=aws-v4",
                "s3proxy.identity=test",
                "s3proxy.credential=" + SECRET,
                "jclouds.provider=transient-nio2",
                "jclouds.identity=test",
                "jclouds.credential=test"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-jar",
                "target/servers/s3proxy.jar",
                "--properties",
                settings.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("s3.log").toFile())
            .start();
    return withBucket(new S3Server(process, port, false), directory);
  }

  /** Skips the test if {@code weed} is not on the path. */
  public static S3Server seaweedFs(Path directory, boolean locks) throws IOException {
    if (!SeaweedFsProcess.isInstalled()) {
      System.out.println("left out: the archive's campaigns (SeaweedFS) needs weed");
      Assumptions.abort("needs weed");
    }
    SeaweedFsProcess started = new SeaweedFsProcess(directory);
    return withBucket(new S3Server(started.process(), started.port(), locks), directory);
  }

  private static S3Server withBucket(S3Server server, Path directory) throws IOException {
    Path log = directory.resolve("s3.log");
    try (S3Transport transport = new S3Transport(server.options(SECRET), TimeSource.system())) {
      await()
          .atMost(Duration.ofMinutes(2))
          .failFast(() -> !server.process.isAlive())
          .ignoreExceptionsInstanceOf(ArchiveException.class)
          .untilAsserted(() ->
              transport.send(
                  new S3Transport.S3Request(SdkHttpMethod.PUT, "", false),
                  s3 ->
                      s3.createBucket(it ->
                          it.bucket(S3Transport.BUCKET)
                              .objectLockEnabledForBucket(server.locks ? true : null))));
    } catch (RuntimeException e) {
      server.close();
      throw new AssertionError(Files.readString(log), e);
    }
    return server;
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      return socket.getLocalPort();
    }
  }

  public Bucket bucket() {
    return new S3Bucket(options(SECRET), TimeSource.system());
  }

  public S3Options options(String secret) {
    try {
      return new S3Options(
          "http://127.0.0.1:" + port + "/messages",
          "production/",
          "us-east-1",
          new AccessKeyCredentials("test", () -> secret),
          S3Encryption.BUCKET_DEFAULT,
          SSLContext.getDefault(),
          locks,
          Duration.ofMinutes(2));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
