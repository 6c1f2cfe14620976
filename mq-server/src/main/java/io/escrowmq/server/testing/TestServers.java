package io.escrowmq.server.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.server.files.SettingsFileLoader;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URLDecoder;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The process in which tests run servers. It reads one command per line from standard input and
 * responds on standard output. The process exits when its input is closed, so it does not outlive
 * the test's JVM. Fields are separated by spaces and URL-encoded.
 *
 * <pre>
 * start LOG ARGUMENT...     starts a server that prints to LOG; the process exits if that fails
 * rule LOG ARGUMENT...      like start, but enables advance, fail and events
 * rehearse                  runs the warm-up for the JVM's class cache
 * stop                      stops the server gracefully; the next one may then start
 * advance MILLISECONDS      advances the server's clock
 * fail send|decision TIMES  makes the next requests of this kind fail
 * messages TOPIC            lists visible messages: queue, offset, tag, keys, body in Base64
 * events                    lists the timeline
 * </pre>
 *
 * <p>Each response is any number of lines that begin with {@link #LINE}, followed by {@link #DONE},
 * or by {@link #ERROR} and a reason.
 */
public final class TestServers {

  private static final String LINE = "escrowmq= ";
  private static final String DONE = "escrowmq.";
  private static final String ERROR = "escrowmq! ";

  private final PrintStream responses;
  private @Nullable TestedServer server;

  private TestServers(PrintStream responses) {
    this.responses = responses;
  }

  /** Executes commands until the input ends. */
  public static void main(String[] args) throws IOException {
    // The server inherits the working directory, with any application.yaml, of the tested program.
    System.setProperty(SettingsFileLoader.SHARED_FILES_PROPERTY, "true");
    TestServers servers = new TestServers(System.out);
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      servers.handleLine(line);
    }
    System.exit(0);
  }

  private void handleLine(String line) throws IOException {
    List<String> words =
        Stream.of(line.split(" ", -1)).map(word -> URLDecoder.decode(word, UTF_8)).toList();
    try {
      for (String answer : execute(words.getFirst(), words.subList(1, words.size()))) {
        responses.println(LINE + answer);
      }
      responses.println(DONE);
    } catch (IllegalArgumentException | IllegalStateException e) {
      responses.println(ERROR + e.getMessage());
    }
    responses.flush();
  }

  private List<String> execute(String command, List<String> arguments) throws IOException {
    switch (command) {
      case "start" -> start(arguments, TestedServer::startOrdinary);
      case "rule" -> start(arguments, TestedServer::start);
      case "rehearse" -> running().warmUp();
      case "stop" -> stop();
      case "advance" -> running().advance(Long.parseLong(arguments.getFirst()));
      case "fail" -> running().fail(arguments.getFirst(), Integer.parseInt(arguments.getLast()));
      case "messages" -> {
        return running().messages(arguments.getFirst());
      }
      case "events" -> {
        return running().events();
      }
      default -> throw new IllegalArgumentException("unknown command " + command);
    }
    return List.of();
  }

  private TestedServer running() {
    if (server == null) {
      throw new IllegalStateException("no server is running");
    }
    return server;
  }

  private void start(List<String> arguments, Function<List<String>, TestedServer> starting)
      throws IOException {
    if (server != null) {
      throw new IllegalStateException("a server is already running");
    }
    PrintStream out =
        new PrintStream(new FileOutputStream(arguments.getFirst(), true), true, UTF_8);
    System.setOut(out);
    System.setErr(out);
    server = starting.apply(arguments.subList(1, arguments.size()));
  }

  /**
   * Stops the server, and then runs a garbage collection to release off-heap memory such as mapped
   * files.
   */
  private void stop() {
    running().close();
    server = null;
    System.out.close();
    System.setOut(responses);
    System.setErr(responses);
    System.gc();
  }
}
