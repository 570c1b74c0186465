/** EDQUOT as Node.js reports it on Linux. */
export function quotaError(): Error {
  const code = "Unknown system error -122";
  return Object.assign(new Error(`${code}: ${code}, write`), { code, errno: -122, syscall: "write" });
}
