package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;

/**
 * The id, secret and optional session token in an AWS shared credentials file: those of its only
 * profile, or of the profile {@code default}. The file is read for each request, so the three
 * values rotate together.
 */
public record ProfileFileCredentials(Path file) implements S3Credentials {

  /**
   * The keys, and the notes that tools write beside them. Other properties could make the SDK start
   * a process or contact a service.
   */
  private static final Pattern ALLOWED_PROPERTY =
      Pattern.compile("(aws|x)_\\w+|region|output|expiration");

  @Override
  public AwsCredentialsIdentity resolve() {
    try {
      ProfileFile profiles =
          ProfileFile.builder()
              .type(ProfileFile.Type.CREDENTIALS)
              .content(new ByteArrayInputStream(Files.readAllBytes(file)))
              .build();
      try (ProfileCredentialsProvider provider =
          ProfileCredentialsProvider.builder()
              .profileFile(profiles)
              .profileName(select(profiles).name())
              .build()) {
        return provider.resolveCredentials();
      }
    } catch (IOException | SdkException | IllegalArgumentException | IllegalStateException e) {
      throw unusable(e.toString(), e);
    }
  }

  private Profile select(ProfileFile profiles) {
    Collection<Profile> all = profiles.profiles().values();
    Profile profile =
        all.stream()
            .filter(it -> all.size() == 1 || it.name().equals("default"))
            .findFirst()
            .orElseThrow(() -> unusable("the profile [default] is missing", null));
    profile
        .properties()
        .forEach((name, value) -> {
          if (!ALLOWED_PROPERTY.matcher(name).matches()) {
            throw unusable("the property " + name + " is not supported", null);
          }
          if (name.matches("aws_(access_key_id|secret_access_key|session_token)")
              && !value.matches("\\p{Graph}+")) {
            throw unusable(name + " must be one line of ASCII without spaces", null);
          }
        });
    return profile;
  }

  private ArchiveException unusable(String why, @Nullable Exception cause) {
    return ArchiveException.unavailable(
        "the credentials file " + file + " cannot be used: " + why,
        "Write the line [default] into the file, followed by aws_access_key_id=..., aws_secret_access_key=... and optionally aws_session_token=... on separate lines.",
        cause);
  }
}
