package io.troupe.node.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PasswordFileTest {
  private final List<String> warnings = new ArrayList<>();
  @TempDir Path dir;

  private PasswordFile file(String content) throws IOException {
    return PasswordFile.read(Files.writeString(dir.resolve("password"), content));
  }

  @Test
  void aPemHeaderOpensOldBackupsButStartsNoNewOnes() throws IOException {
    PasswordFile pem = file("\uFEFF-----BEGIN PRIVATE KEY-----\nAAAA\n");

    assertThatThrownBy(() -> pem.checkAsNew(warnings::add)).hasMessageContaining("PEM header");
    pem.checkAsExisting(warnings::add);
    assertThat(warnings).singleElement().asString().endsWith("troupe backup password");
  }

  @Test
  void warnsOnlyAboutFurtherLinesWithText() throws IOException {
    file("secret\r\n\r\n \n").checkAsNew(warnings::add);
    assertThat(warnings).isEmpty();

    file("# my key\n\nsecret\n").checkAsNew(warnings::add);
    assertThat(warnings).singleElement().asString().startsWith("only the first line");
  }

  @Test
  void refusesANewPasswordOfInvisibleCharacters() {
    assertThatThrownBy(() -> file("\uFEFF \nsecret").checkAsNew(warnings::add))
        .hasMessageContaining("is empty");
  }
}
