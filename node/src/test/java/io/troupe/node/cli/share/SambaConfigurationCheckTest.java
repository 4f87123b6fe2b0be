package io.troupe.node.cli.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.node.cli.connection.TroupeMountTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SambaConfigurationCheckTest {
  @TempDir Path dir;

  private Map<String, List<SambaProblem>> check(String sections, String... missingModules)
      throws IOException {
    return SambaConfigurationCheck.run(
        SambaInstallation.parse(
            "[global]\navailable = Yes\n" + sections.replace("DIR", dir.toString())),
        new TroupeMountTable(List.of(new TroupeMountTable.Mount("troupe:home", dir.toRealPath()))),
        List.of(missingModules),
        List.of(dir.toRealPath().resolve("alice")));
  }

  @Test
  void findsAShareWithAQuotedPath() throws IOException {
    assertThat(check("[a]\npath = \"DIR\"\noplocks = Yes").get("a"))
        .anyMatch(problem -> problem.text().contains("set oplocks = no"))
        .noneMatch(problem -> problem.text().contains("correct the path"));
  }

  @Test
  void checksHomesAndAShareAboveTheMount() throws IOException {
    var found =
        check("oplocks = Yes\n[homes]\n[above]\npath = DIR/..\n[beside]\npath = /usr/share");

    assertThat(found).containsOnlyKeys("homes", "above");
    assertThat(found.values())
        .allMatch(
            all -> all.stream().anyMatch(problem -> problem.text().contains("set oplocks = no")));
  }

  @Test
  void comparesTheModulesWithThoseOfTheRestOfTheFile() throws IOException {
    assertThat(
            check(
                    "vfs objects = acl_xattr full_audit\n[a]\npath = DIR\nvfs objects = acl_xattr fruit\n[other]\npath = /usr/share")
                .get("a"))
        .anyMatch(problem -> problem.text().contains("the module full_audit of [global] is off"))
        .anyMatch(problem -> problem.text().contains("first connects to other"))
        .noneMatch(problem -> problem.text().contains("acl_xattr"));
  }

  @Test
  void aPrintedShareKeepsTheGlobalModules() {
    assertThat(new SambaShare("a", dir, false).section(List.of("acl_xattr", "fruit")))
        .contains("vfs objects = acl_xattr shadow_copy2 fruit streams_xattr\n");
  }

  @Test
  void skipsADisabledShare() throws IOException {
    assertThat(check("[a]\npath = DIR\n[b]\npath = DIR\navailable = No")).containsOnlyKeys("a");
  }

  @Test
  void requiresOnlyTheModulesThatAShareLoads() throws IOException {
    assertThat(check("[a]\npath = DIR\nvfs objects = fruit", "fruit", "shadow_copy2").get("a"))
        .anyMatch(problem -> problem.text().contains("lacks the module fruit"))
        .noneMatch(problem -> problem.text().contains("lacks the module shadow_copy2"));
  }

  @Test
  void aFileThatSambaCannotLoadDiffersFromOneWithoutGlobalModules() {
    assertThat(SambaInstallation.parseModules("")).isEmpty();
    assertThat(SambaInstallation.parseModules("\n")).contains(List.of());
    assertThat(SambaInstallation.parseModules("acl_xattr recycle\n"))
        .contains(List.of("acl_xattr", "recycle"));
  }
}
