import { parseScramUser } from '../../../src/broker/format/scram-users';
import { SCRAM_MECHANISMS, saltedPassword } from '../../../src/security/sasl/scram-credentials';

const random = { bytes: (length: number) => Buffer.alloc(length, 7) };
const readFile = (path: string): string => `in ${path}\n`;
const parse = (text: string) => parseScramUser(text, random, readFile);

test('a user has a name and a password, in Kafka’s syntax', () => {
  const user = parse('SCRAM-SHA-256=[name=alice,password=a=secret]');
  expect(user).toMatchObject({ user: 'alice', mechanism: 1, iterations: 4096 });
  expect(user.salt).toEqual(random.bytes(24));
  expect(parse('SCRAM-SHA-256=[name="alice",password="a=secret"]')).toEqual(user);
});

test('the password can be in a file', () => {
  const user = parse('SCRAM-SHA-512=[name=alice,password-file=secret.txt]');
  expect(user).toEqual(parse('SCRAM-SHA-512=[name=alice,password=in secret.txt]'));
});

test('the password can be given as Kafka’s clients send it', () => {
  const salt = Buffer.from('salt');
  const [, mechanism] = SCRAM_MECHANISMS;
  const salted = saltedPassword(mechanism as never, 's3cret', salt, 8192).toString('base64');
  const common = `name=alice,iterations=8192,salt="${salt.toString('base64')}"`;
  expect(parse(`SCRAM-SHA-512=[${common},saltedpassword="${salted}"]`)).toEqual(
    parse(`SCRAM-SHA-512=[${common},password=s3cret]`),
  );
});

test.each([
  ['PLAIN=[name=alice,password=s3cret]', 'must start with SCRAM-SHA-256'],
  ['SCRAM-SHA-256=name=alice,password=s3cret', 'must start with SCRAM-SHA-256'],
  ['SCRAM-SHA-256=[password=s3cret]', 'has no name'],
  ['SCRAM-SHA-256=[name=alice]', 'has no password'],
  ['SCRAM-SHA-256=[name=alice,password=s3cret,s3cret]', 'a comma in a value'],
  ['SCRAM-SHA-256=[name=alice,password=s3cret,iterations=100]', 'iterations from 4096'],
  ['SCRAM-SHA-256=[name=alice,saltedpassword=s3cret]', 'needs salt'],
])('%s is rejected without showing the password', (text, reason) => {
  expect(() => parse(text)).toThrow(reason);
  expect(() => parse(text)).not.toThrow('s3cret');
});

describe('as in Kafka 4.4', () => {
  const parseWith = (fields: string) => parse(`SCRAM-SHA-256=[name=alice,${fields}]`);

  test.each(['4096.5', '4096.0', '1e4', '0x1000', ' 4096', ''])(
    'iterations=%s is rejected',
    (text) => {
      expect(() => parseWith(`password=p,iterations=${text}`)).toThrow(
        'a whole number of iterations',
      );
    },
  );

  test.each(['+5000', '05000'])('iterations=%s is accepted', (text) => {
    expect(parseWith(`password=p,iterations=${text}`).iterations).toBe(5000);
  });

  test.each(['s3cret!!', 's3cret-_', 's3cr et', 's3cret=', 's3cretabc', 's3cret==YQ=='])(
    '%s is not base64',
    (text) => {
      expect(() => parseWith(`password=p,salt=${text}`)).toThrow('a salt that is not base64');
      const parseSalted = () => parseWith(`salt=YQ==,saltedpassword=${text}`);
      expect(parseSalted).toThrow('a saltedpassword that is not base64');
      expect(parseSalted).not.toThrow('s3cr');
    },
  );

  test.each(['YQ==', 'YWI=', '+/+/'])('the salt %s needs no padding', (text) => {
    for (const salt of [text, text.replaceAll('=', '')]) {
      expect(parseWith(`password=p,salt=${salt}`).salt).toEqual(Buffer.from(text, 'base64'));
    }
  });
});
