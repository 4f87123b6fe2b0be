import com.typesafe.config.Config;
import io.troupe.node.login.*;
import java.util.List;
import java.util.Optional;

/** User mapping without a directory: the user s12345 gets uid 112345 and group 500. */
public class StudentNumbers implements UserMapping {
  public String name() {
    return "student-numbers";
  }

  public Accounts open(Config config) {
    return user ->
        user.matches("s[0-9]{5}")
            ? Optional.of(new UserIds(100_000 + Integer.parseInt(user.substring(1)), 500, List.of()))
            : Optional.empty();
  }
}
