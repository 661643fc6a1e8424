import java.io.*;
import java.nio.file.*;
import java.security.KeyStore;
import java.util.*;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Fills in the answers of names.tsv and rules.tsv; or, given two stores, gives a key a password, which keytool will not. */
class Ask {
    interface Question { String ask(String[] columns) throws Exception; }

    static void fill(String file, int asked, Question question) throws IOException {
        var lines = new ArrayList<String>();
        for (String line : Files.readAllLines(Path.of(file))) {
            String[] columns = Arrays.copyOf(line.split("\t"), asked + 1);
            try {
                columns[asked] = question.ask(columns);
            } catch (Exception e) {
                columns[asked] = "(refused)";
            }
            lines.add(String.join("\t", columns));
        }
        Files.write(Path.of(file), lines);
    }

    public static void main(String[] args) throws Exception {
        if (args.length == 0) {
            fill("rules.tsv", 2, c -> SslPrincipalMapper.fromRules(c[0]).getName(c[1]));
            fill("names.tsv", 1, c -> {
                byte[] der = new X500Principal(c[0]).getEncoded();
                return HexFormat.of().formatHex(der) + "\t" + new X500Principal(der).getName();
            });
            return;
        }
        char[] password = "store-secret".toCharArray();
        var store = KeyStore.getInstance(new File(args[0]), password);
        store.setKeyEntry("broker", store.getKey("broker", password), "key-secret".toCharArray(), store.getCertificateChain("broker"));
        try (var out = new FileOutputStream(args[1])) {
            store.store(out, password);
        }
    }
}
