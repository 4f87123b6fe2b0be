import com.typesafe.config.Config;
import io.troupe.node.login.*;
import java.security.MessageDigest;
import java.util.Map;

/** Authentication by tokens from the node's configuration: token-login.alice = "SECRET". */
public class TokenLogin implements Authentication {
  public String name() {
    return "token-login";
  }

  public Check open(Config config) {
    Map<String, Object> tokens = config.getObject("token-login").unwrapped();
    return (proof, now) -> {
      if (!(proof instanceof Proof.Token token)) {
        return new Verdict.OtherKind();
      }
      for (var user : tokens.entrySet()) {
        // Unlike String.equals, this takes the same time wherever the tokens differ.
        if (MessageDigest.isEqual(token.text().getBytes(), user.getValue().toString().getBytes())) {
          return new Verdict.Proven(user.getKey());
        }
      }
      return new Verdict.Refused("unknown token");
    };
  }
}
