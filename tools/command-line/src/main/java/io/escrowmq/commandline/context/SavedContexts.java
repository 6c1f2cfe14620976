package io.escrowmq.commandline.context;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the contexts file ({@code docs/internals/formats/contexts.md}).
 *
 * @param current the name of the context for commands that name no server
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record SavedContexts(int version, @Nullable String current, List<ServerContext> contexts) {

  static final int VERSION = 1;
  static final SavedContexts NONE = new SavedContexts(VERSION, null, List.of());

  Optional<ServerContext> find(String name) {
    return contexts.stream().filter(context -> context.name().equals(name)).findFirst();
  }

  /** Returns the context with this name, or throws an error that lists the existing names. */
  public ServerContext require(String name) {
    List<String> names = contexts.stream().map(ServerContext::name).toList();
    return find(name)
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "there is no context " + name,
                (names.isEmpty() ? "" : "Your contexts are " + String.join(", ", names) + ". ")
                    + "Save one with './mq context set NAME --server URL'."));
  }

  /** Returns a copy in which the context is added or replaced. */
  SavedContexts with(ServerContext context) {
    return new SavedContexts(
        version,
        current,
        Stream.concat(others(context.name()), Stream.of(context))
            .sorted(Comparator.comparing(ServerContext::name))
            .toList());
  }

  SavedContexts without(String name) {
    return new SavedContexts(version, name.equals(current) ? null : current, others(name).toList());
  }

  SavedContexts withCurrent(@Nullable String name) {
    return new SavedContexts(version, name, contexts);
  }

  private Stream<ServerContext> others(String name) {
    return contexts.stream().filter(context -> !context.name().equals(name));
  }
}
