// What must work wherever the two pages are served, and in any browser.

/** The live view's sentence about a cluster without faults. */
export const HEALTHY = /^n(\d) leads term (\d+)\. Its heartbeats/;

/** Returns the address to which the live view's link to the data browser leads. */
export const dataLink = ({ page }) => page.$eval('header a', (link) => link.href);

/** Writes a key in the live view, follows its link to the data browser, and edits the key there. */
export async function writeOnBothPages(reader, key, { node = '1', login } = {}) {
  if (login) await reader.signIn(...login);
  await reader.sees('#sentence', HEALTHY);
  await reader.write(key, 'by the view', node);

  await reader.page.goto(`${await dataLink(reader)}#${encodeURIComponent(key)}`);
  if (login) await reader.signIn(...login);
  await reader.sees('#value', /^by the view$/);
  await reader.click('Edit');
  await reader.fill('Value', 'by the browser');
  await reader.click(/^Save$/);
  await reader.sees('#outcome', /was saved/);
}
