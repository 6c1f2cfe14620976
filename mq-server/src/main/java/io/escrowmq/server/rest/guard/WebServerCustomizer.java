package io.escrowmq.server.rest.guard;

import io.escrowmq.server.files.ScratchFolder;
import io.escrowmq.server.settings.EscrowSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Configures the web server to use {@link RequestDeadlineProtocol}, and gives the server its own
 * directories if the temporary directory is not writable.
 */
@Component
record WebServerCustomizer(EscrowSettings settings)
    implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {

  @Override
  public void customize(TomcatServletWebServerFactory factory) {
    factory.setProtocol(RequestDeadlineProtocol.class.getName());
    try {
      Files.delete(Files.createTempDirectory("escrowmq-"));
    } catch (IOException e) {
      factory.setBaseDirectory(folder("web").toFile());
      factory.setDocumentRoot(folder("pages").toFile());
    }
  }

  private Path folder(String name) {
    try {
      return Files.createDirectories(ScratchFolder.in(settings.dataDir()).resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(settings.dataDir() + " cannot be written", e);
    }
  }
}
