package io.escrowmq.commandline.rest;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The bearer token of requests: from {@code --token-file}, or else from {@code MQ_TOKEN_FILE} or
 * {@code MQ_TOKEN}. The token is never an argument, because other users of this machine can see
 * command lines.
 */
final class TokenOption {

  private static final int MAX_TOKEN_FILE_BYTES = 128 * 1024;

  /** The syntax of a bearer token (RFC 6750, 2.1). */
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "File with an access token of the server's OpenID provider; default: MQ_TOKEN_FILE,"
              + " or the token in MQ_TOKEN")
  @Nullable Path tokenFile;

  /** The cached Authorization header if the token file is a pipe, which can be read only once. */
  private @Nullable String pipedToken;

  boolean isGiven(CommandEnvironment environment) {
    return tokenFile != null
        || environment.variable("MQ_TOKEN_FILE").isPresent()
        || environment.variable("MQ_TOKEN").isPresent();
  }

  /** Returns the value of the header Authorization; empty if no token is given. */
  Optional<String> header(CommandEnvironment environment) {
    if (tokenFile != null) {
      return Optional.of(fromFile(tokenFile));
    }
    List<String> sources =
        Stream.of("MQ_TOKEN_FILE", "MQ_TOKEN", "MQ_USER")
            .filter(name -> environment.variable(name).isPresent())
            .toList();
    if (sources.size() > 1) {
      throw CliException.usage(
          String.join(" and ", sources) + " are set, and may name different people",
          "Unset all but one of them.");
    }
    return environment
        .variable("MQ_TOKEN_FILE")
        .map(file -> fromFile(Path.of(file)))
        .or(() -> environment.variable("MQ_TOKEN").map(text -> bearer("MQ_TOKEN", text)));
  }

  /**
   * Returns the Authorization header for the token in the file. A regular file is read again for
   * each request, so that a long command sees a renewed token.
   */
  private String fromFile(Path file) {
    if (pipedToken != null) {
      return pipedToken;
    }
    try (InputStream content = Files.newInputStream(file)) {
      byte[] bytes = content.readNBytes(MAX_TOKEN_FILE_BYTES + 1);
      if (bytes.length > MAX_TOKEN_FILE_BYTES) {
        throw new IOException("the file is larger than " + MAX_TOKEN_FILE_BYTES + " bytes");
      }
      String header = bearer(file.toString(), TextFileReader.decode(bytes));
      pipedToken = Files.isRegularFile(file) ? null : header;
      return header;
    } catch (IOException e) {
      throw CliException.usage(
          "cannot read a token from " + file + " (" + e + ")",
          "Specify a readable text file that contains only the access token.");
    }
  }

  private static String bearer(String source, String text) {
    String token = TextFileReader.strip(text).replaceFirst("(?i)^Bearer +", "");
    if (!TOKEN.matcher(token).matches()) {
      throw CliException.usage(
          source + (token.isEmpty() ? " is empty" : " contains something other than one token"),
          "Supply only the value of access_token, on one line, without JSON or quotation marks.");
    }
    return "Bearer " + token;
  }
}
